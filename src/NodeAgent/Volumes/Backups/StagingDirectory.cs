using System.Diagnostics;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes.Backups;

/// <summary>
/// The directory that restic backs up. A shell process deletes it if the agent is killed, because reflinks take more
/// space with each write of the pods.
/// </summary>
sealed class StagingDirectory : IDisposable
{
    // read returns when the agent dies. restic, which works in the directory, would save it half deleted.
    const string Script = """
        trap '' TERM INT HUP PIPE
        exec >/dev/null 2>&1
        read -r _
        for process in /proc/[0-9]*; do
          tries=600
          while [ "$process/cwd" -ef "$1" ]; do [ $((tries -= 1)) -gt 0 ] || exit; sleep 0.1; done
        done
        umount --lazy "$1/data"
        rm -rf --one-file-system "$1"
        """;

    const long LargeFileBytes = 64 << 10;

    readonly Lock _deleting = new();
    readonly Action _onDisposed;

    public StagingDirectory(string root, Action onDisposed)
    {
        (Root, _onDisposed) = (PrivateDirectory.Make(root), onDisposed);
        Cleaner = ExternalProgram.Start(["/bin/sh", "-c", Script, "backup-cleaner", root]);
    }

    public string Root { get; }

    public string Data => Path.Combine(Root, VolumeDirectories.DataName);

    internal Process Cleaner { get; }

    public void Flush() => PartialVolume.FlushFilesystem(Path.GetDirectoryName(Root)!); // it is no root

    /// <summary>Frees most of a copy's space sooner than <see cref="Delete"/> does.</summary>
    public void TruncateLargeFiles()
    {
        lock (_deleting)
        {
            using var root = Directory.Exists(Root) ? TreeEntry.Root(Root) : null;
            Truncate(root);
        }

        static void Truncate(TreeEntry? entry)
        {
            if (entry is { Type: TreeEntry.FileType, Status.Size: >= LargeFileBytes })
            {
                using var file = entry.Open(Libc.ORdwr);
                RandomAccess.SetLength(file, 0);
            }
            else if (entry?.Type == TreeEntry.DirectoryType)
            {
                foreach (var name in entry.List())
                {
                    using var child = entry.Child(name);
                    Truncate(child);
                }
            }
        }
    }

    public void Delete()
    {
        lock (_deleting)
            VolumeDirectories.Remove(Root);
    }

    public void Dispose()
    {
        try
        {
            Delete();
        }
        finally
        {
            _onDisposed();
            Cleaner.Kill();
            Cleaner.Dispose();
        }
    }
}
