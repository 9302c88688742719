using Orchestrator.Contracts;
using Orchestrator.NodeHost.Hosting;

namespace Orchestrator.Daemon.Server;

/// <summary>
/// A restore's work directory. While it exists the server does not start, and the next restore starts over: a store
/// without its credentials would found another cluster.
/// </summary>
sealed class RestoreDirectory : IDisposable
{
    readonly DataDirectoryLock _held;
    readonly DirectoryInfo _store;

    /// <exception cref="StartException">The machine has a server's data.</exception>
    public RestoreDirectory(ServerSettings settings)
    {
        (Path, _store) = (
            PathOf(settings),
            new(DurableFile.CreatePrivateDirectory(StoreSettings.DirectoryOf(settings)))
        );

        // A restore writes the members last, and no log. Any other store may have been moved back here.
        var isLeftover =
            Directory.Exists(Path)
            && _store.EnumerateFileSystemInfos().All(each => each.Name is "lock" or "lock.pid" or "snapshots");
        if (HasWritten && !isLeftover)
            throw new StartException(
                $"{_store.FullName} already contains data; move it away, or choose another --data-dir"
            );
        _held = DataDirectoryLock.Take(settings.DataDirectory);
        Empty(_store);
        Empty(new(DurableFile.CreatePrivateDirectory(Path)));
    }

    public string Path { get; }

    public bool HasWritten => _store.EnumerateFileSystemInfos().Any();

    /// <exception cref="StartException">A restore was interrupted.</exception>
    public static void RequireNone(ServerSettings settings)
    {
        if (Directory.Exists(PathOf(settings)))
            throw new StartException(
                $"a restore into {settings.DataDirectory} did not finish; run `orchd server restore` again, or delete {PathOf(settings)} if you have put the earlier store back"
            );
    }

    public void Remove()
    {
        Directory.Delete(Path, recursive: true);
        DirectoryFlush.Flush(System.IO.Path.GetFullPath("..", Path));
    }

    public void Dispose() => _held.Dispose();

    static string PathOf(ServerSettings settings) => System.IO.Path.Combine(settings.DataDirectory, "restore.partial");

    static void Empty(DirectoryInfo directory)
    {
        foreach (var below in directory.GetDirectories())
            below.Delete(recursive: true);
        foreach (var file in directory.GetFiles())
            file.Delete();
    }
}
