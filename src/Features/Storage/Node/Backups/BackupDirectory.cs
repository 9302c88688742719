using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes.Backups;

/// <summary>Tells a backup directory from the mount point that stays when its share is unmounted.</summary>
static class BackupDirectory
{
    const string AcceptFile = ".orch-accept";

    /// <summary>Fails if it is not the directory that earlier backups went to.</summary>
    /// <returns>Its mount point; empty for S3, and for a missing directory.</returns>
    public static string Check(BackupRepository repository)
    {
        var (root, earlier) = (repository.Root, repository.MountPoint);
        if (!root.StartsWith('/') || !Directory.Exists(root))
            return "";
        var mount = MountTable.Containing(root);
        var isUnmounted = earlier != mount && earlier.StartsWith($"{mount.TrimEnd('/')}/", StringComparison.Ordinal);
        var isEmpty = !Directory.EnumerateDirectories(root).Any(each => File.Exists(Path.Combine(each, "config")));
        var problem =
            isUnmounted && (repository.Used || isEmpty) ? $"{earlier} is not mounted"
            : isEmpty && repository.Used ? "its earlier backups are missing"
            : null;
        return problem is null || File.Exists(Path.Combine(root, AcceptFile))
            ? mount
            : throw new IOException(
                $"the backup directory {root} is not the one that was used: {problem}; mount it, or create the file {AcceptFile} in it to use it as it is"
            );
    }

    /// <summary>After a backup: the operator's consent counts once.</summary>
    public static void EndAcceptance(BackupRepository repository)
    {
        if (repository.Root.StartsWith('/'))
            File.Delete(Path.Combine(repository.Root, AcceptFile));
    }
}
