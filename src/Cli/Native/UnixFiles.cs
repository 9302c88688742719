using System.Runtime.InteropServices;
using System.Text;

namespace Orchestrator.Cli.Native;

/// <summary>The file calls of Linux and macOS that the framework lacks.</summary>
static partial class UnixFiles
{
    const int CurrentDirectory = -100,
        NoFollow = 0x100,
        BasicFields = 0x7ff;
    const int Enoent = 2,
        Enotdir = 20,
        PathMax = 4096,
        StatusBytes = 256;

    /// <summary>Of struct statx, and of struct stat in macOS on arm64.</summary>
    static readonly Offsets At = OperatingSystem.IsMacOS()
        ? new(Mode: 4, Uid: 16, Gid: 20, Inode: 8, Size: 96, Modified: 48, Changed: 64)
        : new(Mode: 28, Uid: 20, Gid: 24, Inode: 32, Size: 40, Modified: 112, Changed: 96);

    public static FileStatus StatusOf(string path)
    {
        Span<byte> status = stackalloc byte[StatusBytes];
        if (
            (
                OperatingSystem.IsMacOS()
                    ? Lstat(path, status)
                    : Statx(CurrentDirectory, path, NoFollow, BasicFields, status)
            ) != 0
        )
            throw new IOException(
                path.Contains('\uFFFD', StringComparison.Ordinal)
                    ? $"{path}: the name is not valid UTF-8; rename it or add it to .dockerignore"
                    : $"{path}: {Marshal.GetLastPInvokeErrorMessage()}"
            );
        return new(
            BitConverter.ToUInt16(status[At.Mode..]),
            BitConverter.ToUInt32(status[At.Uid..]),
            BitConverter.ToUInt32(status[At.Gid..]),
            BitConverter.ToInt64(status[At.Inode..]),
            BitConverter.ToInt64(status[At.Size..]),
            Nanoseconds(status[At.Modified..]),
            Nanoseconds(status[At.Changed..])
        );
    }

    /// <returns>Null if nothing is there.</returns>
    public static string? RealPath(string path)
    {
        var resolved = new byte[PathMax];
        return Resolve(path, resolved) != 0 ? Encoding.UTF8.GetString(resolved, 0, Array.IndexOf(resolved, (byte)0))
            : Marshal.GetLastPInvokeError() is Enoent or Enotdir ? null
            : throw new IOException($"{path}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    static long Nanoseconds(ReadOnlySpan<byte> time) =>
        (BitConverter.ToInt64(time) * FileStatus.NanosecondsPerSecond) + BitConverter.ToUInt32(time[sizeof(long)..]);

    [LibraryImport("libc", EntryPoint = "statx", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int directory, string path, int flags, uint mask, Span<byte> status);

    [LibraryImport("libc", EntryPoint = "lstat", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Lstat(string path, Span<byte> status);

    [LibraryImport("libc", EntryPoint = "realpath", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint Resolve(string path, [Out] byte[] resolved);

    sealed record Offsets(int Mode, int Uid, int Gid, int Inode, int Size, int Modified, int Changed);
}
