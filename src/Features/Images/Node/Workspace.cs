using Orchestrator.NodeAgent.Builds.Files;
using Orchestrator.NodeAgent.Images;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Builds;

/// <summary>
/// The temporary files of one build: layers in the making on the cache's disk, and namespaces and secrets in the
/// run directory. Its id alone finds them all, also for the next agent after a crash.
/// </summary>
sealed class Workspace(NodeAgentOptions options, string id)
{
    int _paths;

    /// <summary>Also names the build's container, cgroup and address.</summary>
    public string Id => id;

    public string DataDirectory { get; } = Path.Combine(DataRoot(options), id);

    public string RunDirectory { get; } = Path.Combine(RunRoot(options), id);

    public static Workspace Create(NodeAgentOptions options)
    {
        Workspace workspace = new(options, $"build-{Guid.NewGuid().ToString("N")[..16]}");
        PrivateDirectory.Make(workspace.DataDirectory);
        PrivateDirectory.Make(workspace.RunDirectory);
        return workspace;
    }

    public static List<Workspace> Found(NodeAgentOptions options) =>
        [
            .. ((string[])[DataRoot(options), RunRoot(options)])
                .Where(Directory.Exists)
                .SelectMany(Directory.GetDirectories)
                .Select(directory => Path.GetFileName(directory))
                .Distinct()
                .Select(id => new Workspace(options, id)),
        ];

    /// <summary>A path on the cache's disk at which nothing is yet.</summary>
    public string NewPath() => Path.Combine(DataDirectory, $"{Interlocked.Increment(ref _paths)}");

    /// <summary>The same in the run directory, which is in memory.</summary>
    public string NewRunPath() => Path.Combine(RunDirectory, $"{Interlocked.Increment(ref _paths)}");

    /// <summary>An empty directory that can be the root of an image.</summary>
    public DiskTree NewTree()
    {
        var directory = Directory.CreateDirectory(NewPath());
        directory.UnixFileMode = (UnixFileMode)FileEntry.DefaultDirectoryMode;
        return new DiskTree(directory.FullName);
    }

    /// <summary>Shows a snapshot, with a new directory that takes the changes.</summary>
    public Overlay Mount(Snapshot snapshot)
    {
        // The kernel needs a lower directory, and rejects one that occurs twice. Its upper occurrence hides the other.
        List<string> lower = snapshot.Directories.IsEmpty
            ? [NewTree().Root]
            : [.. snapshot.Directories.Reverse().Distinct().Reverse()];
        var (root, upper) = RootFilesystem.MountForLayer(lower, NewPath());
        return new Overlay(new DiskTree(root), upper);
    }

    public void Remove()
    {
        Tree.Remove(RunDirectory);
        Tree.Remove(DataDirectory);
    }

    static string DataRoot(NodeAgentOptions options) =>
        Path.GetFullPath(Path.Combine(options.DataDirectory, "builds", "work"));

    static string RunRoot(NodeAgentOptions options) => Path.GetFullPath(Path.Combine(options.RunDirectory, "builds"));
}

/// <param name="Changes">The upper directory, which is a layer once this is disposed of.</param>
sealed record Overlay(DiskTree Tree, string Changes) : IDisposable
{
    public void Dispose() => Mounts.Detach(Tree.Root);
}
