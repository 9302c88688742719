using System.Runtime.InteropServices;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes;

/// <summary>
/// Tells a local volume's directory from the mount point beneath it, by an extended attribute (xattr(7)). A marker
/// file would not do: programs such as initdb refuse a directory that is not empty.
/// </summary>
static class VolumeMark
{
    const string Attribute = "trusted.orchestrator.volume";

    /// <summary>Null where the filesystem has no extended attributes.</summary>
    public static bool? IsOn(string directory)
    {
        if (Libc.Getxattr(directory, Attribute, [], 0) >= 0)
            return true;
        return Marshal.GetLastPInvokeError() switch
        {
            Errno.Enodata => false,
            Errno.Enotsup => null,
            var errno => throw new SyscallException("getxattr", errno, directory),
        };
    }

    /// <returns>False if the directory can't be modified: it is append-only, immutable, read-only or full.</returns>
    public static bool TryPut(string directory) =>
        IsOn(directory) != false || Libc.Setxattr(directory, Attribute, "1"u8, 1, 0) == 0;

    /// <summary>Identifies a directory that takes no mark, by its inode and birth time. Device numbers change at a reboot.</summary>
    public static string Fingerprint(string directory)
    {
        SyscallException.Check(
            Libc.Statx(Libc.AtFdCwd, directory, 0, Libc.StatxBasicStats | Libc.StatxBtime, out var status),
            "statx",
            directory
        );
        return FormattableString.Invariant($"{status.Inode} {status.BirthSeconds}.{status.BirthNanoseconds:D9}");
    }
}
