using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes;

/// <summary>
/// Gives a pod's volumes to its group (Kubernetes, fsGroup). Containers may write there meanwhile: so each thing is changed by its descriptor, no link is followed, and
/// what is mounted in a volume is left alone.
/// </summary>
static class Ownership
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
    public static void Give(string directory, uint group, bool always = false)
    {
        var fd = Libc.Open(directory, Libc.OPath | Libc.ODirectory | Libc.OCloexec, 0);
        using SafeFileHandle opened = new(SyscallException.Check(fd, "open", directory), ownsHandle: true);
        var (_, present, mode) = FileKinds.Permissions(opened);
        if (!always && present == group && (mode & SharedDirectory) == SharedDirectory)
            return;
        GiveContent(opened, group, Deepest);
        // Last: an agent that is interrupted begins anew.
        Change(opened, group, SharedDirectory);
    }

    static void GiveContent(SafeFileHandle directory, uint group, int deepest)
    {
        foreach (var path in Directory.EnumerateFileSystemEntries(PathOf(directory)))
        {
            var fd = Libc.OpenAt(directory, Path.GetFileName(path), Libc.OPath | Libc.ONofollow | Libc.OCloexec, 0);
            if (fd < 0 && Marshal.GetLastPInvokeError() == Errno.Enoent)
                continue; // it has gone meanwhile
            using SafeFileHandle entry = new(SyscallException.Check(fd, "openat", path), ownsHandle: true);
            if (FileKinds.IsMountRoot(entry))
                continue;
            var isDirectory = FileKinds.IsDirectory(entry);
            if (isDirectory && deepest > 0)
                GiveContent(entry, group, deepest - 1);
            try
            {
                Change(entry, group, isDirectory ? SharedDirectory : Shared);
            }
            catch (Exception refused) when (refused is UnauthorizedAccessException or SyscallException { Errno: Syscalls.Errno.Eperm })
            {
                // A file that may not be changed (chattr(1)) keeps no pod from its volume.
            }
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
}
