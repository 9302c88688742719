using System.Runtime.InteropServices;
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

    /// <exception cref="IOException">The filesystem is full or broken.</exception>
    public static void Put(string directory)
    {
        if (IsOn(directory) != false || Libc.Setxattr(directory, Attribute, "1"u8, 1, 0) == 0)
            return;
        // Nothing is written to a read-only disk, so nothing can be lost there.
        if (Marshal.GetLastPInvokeError() is var errno and not (Errno.Erofs or Errno.Enotsup))
            throw new SyscallException("setxattr", errno, directory);
    }
}
