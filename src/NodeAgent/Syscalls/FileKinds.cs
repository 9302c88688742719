using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts.Native;

namespace Orchestrator.NodeAgent.Syscalls;

/// <summary>
/// Says what an open descriptor is (statx(2)), so that a FIFO, socket or device put in a file's place is not read,
/// whose it is, whether two descriptors are one file, and whether something is mounted there.
/// </summary>
static class FileKinds
{
    const int StatxBytes = 256;
    const int AttributesOffset = 8;
    const int OwnerOffset = 20;
    const int GroupOffset = 24;
    const int ModeOffset = 28;
    const int InodeOffset = 32;
    const int ModifiedOffset = 112;
    const int DeviceOffset = 136;
    const uint StatxBasic = 0x7ff;
    const ulong MountRoot = 0x2000;
    const int TypeMask = 0xF000;
    const int Regular = 0x8000;
    const int Directory = 0x4000;
    const int Link = 0xA000;
    const int Socket = 0xC000;

    /// <summary>True for a regular file.</summary>
    public static bool IsRegular(SafeFileHandle file) => TypeOf(file) == Regular;

    /// <summary>True for a directory.</summary>
    public static bool IsDirectory(SafeFileHandle file) => TypeOf(file) == Directory;

    /// <summary>True for a symbolic link, opened itself.</summary>
    public static bool IsLink(SafeFileHandle file) => TypeOf(file) == Link;

    /// <summary>False also where nothing is.</summary>
    public static bool IsSocket(string path)
    {
        Span<byte> stat = stackalloc byte[StatxBytes];
        return Libc.Statx(Libc.AtFdCwd, path, 0, StatxBasic, stat) == 0 && (BinaryPrimitives.ReadUInt16LittleEndian(stat[ModeOffset..]) & TypeMask) == Socket;
    }

    /// <summary>Whose it is, and who may do what with it.</summary>
    public static (uint Owner, uint Group, UnixFileMode Mode) Permissions(SafeFileHandle file)
    {
        Span<byte> stat = stackalloc byte[StatxBytes];
        Read(file, stat);
        return (BinaryPrimitives.ReadUInt32LittleEndian(stat[OwnerOffset..]), BinaryPrimitives.ReadUInt32LittleEndian(stat[GroupOffset..]),
            (UnixFileMode)(BinaryPrimitives.ReadUInt16LittleEndian(stat[ModeOffset..]) & ~TypeMask));
    }

    public static Libc.TimeSpec Modified(SafeFileHandle file)
    {
        Span<byte> stat = stackalloc byte[StatxBytes];
        Read(file, stat);
        return new Libc.TimeSpec
        {
            Seconds = BinaryPrimitives.ReadInt64LittleEndian(stat[ModifiedOffset..]),
            Nanoseconds = BinaryPrimitives.ReadUInt32LittleEndian(stat[(ModifiedOffset + 8)..]),
        };
    }

    /// <summary>Device and inode: equal for two descriptors of one file.</summary>
    public static (ulong Device, ulong Inode) Identity(SafeFileHandle file)
    {
        Span<byte> stat = stackalloc byte[StatxBytes];
        Read(file, stat);
        return (BinaryPrimitives.ReadUInt64LittleEndian(stat[DeviceOffset..]), BinaryPrimitives.ReadUInt64LittleEndian(stat[InodeOffset..]));
    }

    public static (ulong Device, ulong Inode) Identity(string directory)
    {
        var descriptor = Libc.Open(directory, Libc.OPath | Libc.ODirectory | Libc.OCloexec, 0);
        using SafeFileHandle opened = new(SyscallException.Check(descriptor, "open", directory), ownsHandle: true);
        return Identity(opened);
    }

    /// <summary>True when something is mounted at the path itself (STATX_ATTR_MOUNT_ROOT, Linux 5.8); false when there is nothing there.</summary>
    public static bool IsMountRoot(string path)
    {
        Span<byte> stat = stackalloc byte[StatxBytes];
        var result = Libc.Statx(Libc.AtFdCwd, path, Libc.AtSymlinkNofollow, 0, stat);
        if (result < 0 && Marshal.GetLastPInvokeError() is Errno.Enoent or Errno.Enotdir) return false;
        SyscallException.Check(result, "statx", path);
        return IsMountRoot(stat);
    }

    /// <summary>True when it is what a mount shows at its place.</summary>
    public static bool IsMountRoot(SafeFileHandle file)
    {
        Span<byte> stat = stackalloc byte[StatxBytes];
        Read(file, stat);
        return IsMountRoot(stat);
    }

    static bool IsMountRoot(ReadOnlySpan<byte> stat) => (BinaryPrimitives.ReadUInt64LittleEndian(stat[AttributesOffset..]) & MountRoot) != 0;

    static int TypeOf(SafeFileHandle file)
    {
        Span<byte> stat = stackalloc byte[StatxBytes];
        Read(file, stat);
        return BinaryPrimitives.ReadUInt16LittleEndian(stat[ModeOffset..]) & TypeMask;
    }

    static void Read(SafeFileHandle file, Span<byte> stat) =>
        SyscallException.Check(Libc.Statx(file, "", Libc.AtEmptyPath, StatxBasic, stat), "statx", "open file");
}
