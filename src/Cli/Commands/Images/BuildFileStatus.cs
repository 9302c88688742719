using System.Runtime.InteropServices;

namespace Orchestrator.Cli.Commands.Images;

/// <summary>struct statx. The framework tells neither a file's inode and change time nor a FIFO from a file.</summary>
[StructLayout(LayoutKind.Explicit, Size = 256)]
readonly partial struct BuildFileStatus
{
    const int CurrentDirectory = -100;
    const int NoFollow = 0x100;
    const uint BasicFields = 0x7ff;
    const int TypeMask = 0xF000;
    const long NanosecondsPerSecond = 1_000_000_000;

    [FieldOffset(20)]
    public readonly uint Uid;

    [FieldOffset(24)]
    public readonly uint Gid;

    [FieldOffset(28)]
    public readonly ushort Mode;

    [FieldOffset(32)]
    public readonly long Inode;

    [FieldOffset(40)]
    public readonly long Size;

    [FieldOffset(96)]
    readonly long _changedSeconds;

    [FieldOffset(104)]
    readonly uint _changedFraction;

    [FieldOffset(112)]
    public readonly long ModifiedSeconds;

    [FieldOffset(120)]
    readonly uint _modifiedFraction;

    public long ChangedNanoseconds => (_changedSeconds * NanosecondsPerSecond) + _changedFraction;

    public long ModifiedNanoseconds => (ModifiedSeconds * NanosecondsPerSecond) + _modifiedFraction;

    public bool IsFile => (Mode & TypeMask) == 0x8000;

    public bool IsDirectory => (Mode & TypeMask) == 0x4000;

    public bool IsLink => (Mode & TypeMask) == 0xA000;

    /// <summary>Of a symbolic link itself.</summary>
    public static BuildFileStatus Of(string path) =>
        Statx(CurrentDirectory, path, NoFollow, BasicFields, out var status) == 0 ? status
        : path.Contains('\uFFFD', StringComparison.Ordinal)
            ? throw new IOException($"{path}: the name is not valid UTF-8; rename it or add it to .dockerignore")
        : throw new IOException($"{path}: {Marshal.GetLastPInvokeErrorMessage()}");

    [LibraryImport("libc", EntryPoint = "statx", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int directory, string path, int flags, uint mask, out BuildFileStatus status);
}
