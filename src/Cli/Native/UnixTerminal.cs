using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Orchestrator.Cli.Native;

/// <summary>The terminal on Linux and macOS: termios(3).</summary>
static partial class UnixTerminal
{
    const int Input = 0;

    // TIOCGWINSZ.
    const nuint LinuxWindowSize = 0x5413,
        MacWindowSize = 0x40087468;

    // struct termios has 60 bytes on Linux and 72 on macOS; no field of it is looked at here.
    const int ModeBytes = 128;

    public static bool HasInput => GetMode(Input, new byte[ModeBytes]) == 0;

    // The framework's own stream of a terminal edits lines itself.
    public static Stream OpenInput() =>
        new FileStream(new SafeFileHandle(Input, ownsHandle: false), FileAccess.Read, bufferSize: 0);

    /// <returns>What undoes it.</returns>
    public static Action MakeRaw()
    {
        var before = new byte[ModeBytes];
        if (GetMode(Input, before) != 0)
            throw Failure("tcgetattr");
        var raw = (byte[])before.Clone();
        MakeRaw(raw);
        return SetMode(Input, 0, raw) == 0 ? () => _ = SetMode(Input, 0, before) : throw Failure("tcsetattr");
    }

    public static (uint Columns, uint Rows)? SizeOf(int stream)
    {
        var size = new ushort[4];
        var result = OperatingSystem.IsMacOS()
            ? AppleIoctl(stream, MacWindowSize, 0, 0, 0, 0, 0, 0, size)
            : Ioctl(stream, LinuxWindowSize, size);
        return result == 0 ? (size[1], size[0]) : null;
    }

    static IOException Failure(string call) => new($"{call} of standard input: {Marshal.GetLastPInvokeErrorMessage()}");

    [LibraryImport("libc", EntryPoint = "tcgetattr", SetLastError = true)]
    private static partial int GetMode(int file, byte[] mode);

    [LibraryImport("libc", EntryPoint = "tcsetattr", SetLastError = true)]
    private static partial int SetMode(int file, int when, byte[] mode);

    [LibraryImport("libc", EntryPoint = "cfmakeraw")]
    private static partial void MakeRaw(byte[] mode);

    [LibraryImport("libc", EntryPoint = "ioctl")]
    private static partial int Ioctl(int file, nuint request, ushort[] size);

    // Apple's arm64 passes variadic arguments on the stack, which is where a ninth fixed one goes.
    [LibraryImport("libc", EntryPoint = "ioctl")]
    private static partial int AppleIoctl(
        int file,
        nuint request,
        nint x2,
        nint x3,
        nint x4,
        nint x5,
        nint x6,
        nint x7,
        ushort[] size
    );
}
