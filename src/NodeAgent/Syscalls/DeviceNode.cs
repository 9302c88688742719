using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Orchestrator.Contracts.Native;

namespace Orchestrator.NodeAgent.Syscalls;

/// <summary>A device's numbers, and whose its node is (statx(2), mknod(2)).</summary>
sealed record DeviceNode(bool IsBlock, uint Major, uint Minor, int Mode, uint Uid, uint Gid)
{
    // struct statx
    const int StatxBytes = 256, UidOffset = 20, GidOffset = 24, ModeOffset = 28, MajorOffset = 128, MinorOffset = 132;
    const uint StatxBasic = 0x7ff;
    const int TypeMask = 0xF000, Block = 0x6000, Character = 0x2000, Permissions = 0xFFF;

    static readonly EnumerationOptions Nested = new()
    {
        RecurseSubdirectories = true,
        MaxRecursionDepth = 3,
        AttributesToSkip = FileAttributes.ReparsePoint,
    };

    /// <summary>The device at a path, or those in a directory.</summary>
    public static IEnumerable<(string Path, DeviceNode Node)> Below(string path)
    {
        foreach (var file in Directory.Exists(path) ? Directory.EnumerateFiles(path, "*", Nested) : [path])
            if (At(file) is { } node) yield return (file, node);
    }

    /// <summary>The device that a path leads to; null for anything else, and where nothing is.</summary>
    public static DeviceNode? At(string path)
    {
        Span<byte> stat = stackalloc byte[StatxBytes];
        var result = Libc.Statx(Libc.AtFdCwd, path, 0, StatxBasic, stat);
        if (result < 0 && Marshal.GetLastPInvokeError() is Errno.Enoent or Errno.Enotdir) return null;
        SyscallException.Check(result, "statx", path);
        var mode = BinaryPrimitives.ReadUInt16LittleEndian(stat[ModeOffset..]);
        return (mode & TypeMask) is Block or Character
            ? new DeviceNode((mode & TypeMask) == Block, Number(stat, MajorOffset), Number(stat, MinorOffset), mode & Permissions, Number(stat, UidOffset), Number(stat, GidOffset))
            : null;

        static uint Number(ReadOnlySpan<byte> stat, int offset) => BinaryPrimitives.ReadUInt32LittleEndian(stat[offset..]);
    }
}
