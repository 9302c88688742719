using System.Runtime.InteropServices;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes.Backups;

/// <summary>Finds the files that pods can change without an inotify event: through mmap(2) or asynchronous I/O.</summary>
static class OpenFiles
{
    /// <returns>Devices and inodes; null if a pod's processes can't be found or inspected.</returns>
    public static HashSet<(ulong, ulong)>? OfPods(IReadOnlySet<string> uids)
    {
        HashSet<(ulong, ulong)> files = [];
        HashSet<string> found = [];
        var entries = uids.Count > 0 ? Directory.GetDirectories("/proc") : [];
        foreach (var process in entries.Where(path => char.IsAsciiDigit(path[^1])))
        {
            try
            {
                var cgroup = File.ReadAllText($"{process}/cgroup");
                if (uids.FirstOrDefault(uid => cgroup.Contains($"/{uid}/", StringComparison.Ordinal)) is not { } pod)
                    continue;
                found.Add(pod);
                files.UnionWith(OfProcess(process));
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                if (Directory.Exists(process))
                    return null;
            }
        }

        return found.SetEquals(uids) ? files : null;
    }

    /// <summary>The links in both directories have the mode with which the file was opened (proc_pid_fd(5)).</summary>
    internal static IEnumerable<(ulong, ulong)> OfProcess(string process)
    {
        foreach (var kind in (string[])["fd", "map_files"])
        {
            using var directory = TreeEntry.Root($"{process}/{kind}");
            foreach (var name in directory.List().Select(each => each.ToStringUtf8()))
            {
                if (
                    StatusOf(directory, name, Libc.AtSymlinkNofollow) is { } link
                    && ((UnixFileMode)link.Mode).HasFlag(UnixFileMode.UserWrite)
                    && StatusOf(directory, name, Libc.AtStatxDontSync) is { } file
                )
                    yield return (file.FileSystem, file.Inode);
            }
        }
    }

    static Libc.FileStatus? StatusOf(TreeEntry directory, string name, int flags) =>
        Libc.Statx(directory.Handle, name, flags, Libc.StatxBasicStats, out var status) == 0 ? status
        : Marshal.GetLastPInvokeError() is var errno and not Errno.Enoent
            ? throw new SyscallException("statx", errno, name)
        : null;
}
