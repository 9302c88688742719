using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Microsoft.Win32.SafeHandles;

namespace Orchestrator.Cli.Native;

/// <summary>The files of Windows, as a Linux container should see them.</summary>
static partial class WindowsFiles
{
    /// <summary>Windows has no execute bit, so everything gets one, as with Docker.</summary>
    const int Permissions = 0b111_101_101;

    const uint ReadAttributes = 0x80,
        BackupSemantics = 0x0200_0000,
        OpenReparsePoint = 0x0020_0000;
    const int FileNotFound = 2,
        PathNotFound = 3,
        FileBasicInfo = 0;

    public static FileStatus StatusOf(string path)
    {
        using var handle = Open(path, OpenReparsePoint);
        // FILE_BASIC_INFO: the times of creation, access, write and change, and the attributes.
        Span<long> basic = stackalloc long[5];
        if (
            handle.IsInvalid
            || GetFileInformationByHandleEx(handle, FileBasicInfo, basic, basic.Length * sizeof(long)) == 0
        )
            throw Failure(path);
        var attributes = (FileAttributes)(int)basic[4];
        // OneDrive's files are reparse points too.
        var type =
            attributes.HasFlag(FileAttributes.ReparsePoint) && new FileInfo(path).LinkTarget is not null
                ? FileStatus.LinkType
            : attributes.HasFlag(FileAttributes.Directory) ? FileStatus.DirectoryType
            : FileStatus.FileType;
        var size = type == FileStatus.FileType ? new FileInfo(path).Length : 0;
        return new(
            (ushort)(type | Permissions),
            0,
            0,
            Inode: 0,
            size,
            Nanoseconds(basic[2]),
            Nanoseconds(Math.Max(basic[2], basic[3]))
        );
    }

    /// <summary>Without links, junctions and short names, in its true case, and with forward slashes.</summary>
    /// <returns>Null if nothing is there.</returns>
    public static string? RealPath(string path)
    {
        using var handle = Open(path, 0);
        if (handle.IsInvalid)
            return Marshal.GetLastPInvokeError() is FileNotFound or PathNotFound ? null : throw Failure(path);
        var buffer = new char[short.MaxValue];
        var length = GetFinalPathNameByHandleW(handle, buffer, buffer.Length, 0);
        var real = length > 0 ? new string(buffer, 0, length).Replace('\\', '/') : throw Failure(path);
        return real.StartsWith("//?/UNC/", StringComparison.Ordinal)
            ? $"//{real["//?/UNC/".Length..]}"
            : real["//?/".Length..];
    }

    /// <summary>
    /// False if Windows would read a part of this Linux path as something else: several names, a drive, a stream, a
    /// device, or the name without its last dots.
    /// </summary>
    public static bool CanName(string path) =>
        path.Split('/').All(name => name is "." or ".." || !Special().IsMatch(name));

    [GeneratedRegex(
        @"[\\:*?""<>|\x00-\x1f]|[. ]\z|\A(CON|PRN|AUX|NUL|CONIN\$|CONOUT\$|(COM|LPT)[0-9¹²³]) *(\.|\z)",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex Special();

    // The prefix lifts the limit of 260 characters.
    static SafeFileHandle Open(string path, uint flags) =>
        CreateFileW(
            Path.GetFullPath(path) switch
            {
                ['\\', '\\', '?' or '.', '\\', ..] device => device,
                ['\\', '\\', .. var share] => $@"\\?\UNC\{share}",
                var full => $@"\\?\{full}",
            },
            ReadAttributes,
            FileShare.ReadWrite | FileShare.Delete,
            0,
            FileMode.Open,
            BackupSemantics | flags,
            0
        );

    static long Nanoseconds(long fileTime) =>
        Math.Max(0, fileTime - DateTime.UnixEpoch.ToFileTimeUtc()) * TimeSpan.NanosecondsPerTick;

    static IOException Failure(string path) => new($"{path}: {Marshal.GetLastPInvokeErrorMessage()}");

    [LibraryImport("kernel32", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    private static partial SafeFileHandle CreateFileW(
        string path,
        uint access,
        FileShare share,
        nint security,
        FileMode mode,
        uint flags,
        nint template
    );

    [LibraryImport("kernel32", SetLastError = true)]
    private static partial int GetFileInformationByHandleEx(
        SafeFileHandle file,
        int kind,
        Span<long> information,
        int bytes
    );

    [LibraryImport("kernel32", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    private static partial int GetFinalPathNameByHandleW(
        SafeFileHandle file,
        [Out] char[] path,
        int length,
        uint flags
    );
}
