using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes;

/// <summary>
/// Gives a pod's volumes to its group (Kubernetes, fsGroup). Containers may write there meanwhile: so each thing is changed by its descriptor, no link is followed, and
/// what is mounted in a volume is left alone.
/// </summary>
static partial class Ownership
{
    const UnixFileMode Shared = UnixFileMode.GroupRead | UnixFileMode.GroupWrite;

    /// <summary>Has what is made in the directory belong to the group as well.</summary>
    const UnixFileMode SharedDirectory = Shared | UnixFileMode.SetGroup | UnixFileMode.GroupExecute;

    /// <summary>For chown(2): the owner stays.</summary>
    const uint Same = uint.MaxValue;

    /// <summary>No path leads deeper (PATH_MAX), and one who goes on making directories in directories must not use up the agent's stack.</summary>
    const int Deepest = 2048;

    /// <summary>Gives a directory with all that is in it, unless it is the group's already.</summary>
    /// <param name="always">Also when the directory itself is the group's already.</param>
    public static void Give(string directory, uint group, bool always = false, ILogger? log = null)
    {
        var fd = Libc.Open(directory, Libc.OPath | Libc.ODirectory | Libc.OCloexec, 0);
        using SafeFileHandle opened = new(SyscallException.Check(fd, "open", directory), ownsHandle: true);
        var (_, present, mode) = FileKinds.Permissions(opened);
        if (!always && present == group && (mode & SharedDirectory) == SharedDirectory)
            return;
        if (GiveTree(opened, group, Deepest) is { } denial && log is not null)
            LogDenied(log, group, directory, denial);
    }

    /// <returns>The first denial. As under the kubelet, root_squash or chattr(1) keep no pod from its volume.</returns>
    static string? GiveTree(SafeFileHandle entry, uint group, int deepest)
    {
        var isDirectory = FileKinds.IsDirectory(entry);
        string? denial = null;
        try
        {
            foreach (var path in isDirectory && deepest >= 0 ? Directory.EnumerateFileSystemEntries(PathOf(entry)) : [])
            {
                var fd = Libc.OpenAt(entry, Path.GetFileName(path), Libc.OPath | Libc.ONofollow | Libc.OCloexec, 0);
                if (fd < 0 && Marshal.GetLastPInvokeError() == Errno.Enoent)
                    continue; // it has gone meanwhile
                using SafeFileHandle child = new(SyscallException.Check(fd, "openat", path), ownsHandle: true);
                if (!FileKinds.IsMountRoot(child) && GiveTree(child, group, deepest - 1) is { } below)
                    denial ??= below;
            }

            // The directory comes last, so that an interrupted run is retried.
            Change(entry, group, isDirectory ? SharedDirectory : Shared);
            return denial;
        }
        catch (Exception denied) when (denied is UnauthorizedAccessException or SyscallException { Errno: Errno.Eperm or Errno.Eacces or Errno.Erofs or Errno.Enotsup or Errno.Einval })
        {
            return denial ?? denied.Message;
        }
    }

    static void Change(SafeFileHandle entry, uint group, UnixFileMode more)
    {
        var (_, _, mode) = FileKinds.Permissions(entry);
        SyscallException.Check(Libc.FchownAt(entry, "", Same, group, Libc.AtEmptyPath), "fchownat", PathOf(entry));
        // After the change of group, which takes bits of the mode away (chown(2)). A link has no mode of its own.
        if (!FileKinds.IsLink(entry))
            File.SetUnixFileMode(PathOf(entry), mode | more);
    }

    static string PathOf(SafeFileHandle opened) => string.Create(CultureInfo.InvariantCulture, $"/proc/self/fd/{opened.DangerousGetHandle()}");

    [LoggerMessage(7753, LogLevel.Warning, "fsGroup {Group} was not applied to all of {Directory}: {Problem}")]
    private static partial void LogDenied(ILogger log, uint group, string directory, string problem);
}
