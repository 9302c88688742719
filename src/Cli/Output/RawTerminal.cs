using System.Runtime.InteropServices;
using Orchestrator.Cli.Native;

namespace Orchestrator.Cli.Output;

/// <summary>
/// The user's own terminal as a plain line to another one: keys go through as they are, Ctrl-C too, and nothing is echoed here
/// (termios(3), raw mode). Its end gives back the mode of before.
/// </summary>
sealed class RawTerminal : IDisposable
{
    const int StandardOutput = 1, StandardError = 2;

    /// <summary>Windows has no signal for a new size.</summary>
    static readonly TimeSpan ResizePoll = TimeSpan.FromMilliseconds(250);

    readonly Action _restore = OperatingSystem.IsWindows() ? WindowsConsole.MakeRaw() : UnixTerminal.MakeRaw();

    /// <summary>Whether standard input is a terminal.</summary>
    public static bool IsThere => OperatingSystem.IsWindows() ? WindowsConsole.HasInput : UnixTerminal.HasInput;

    /// <summary>Its size in characters; null when standard output is no terminal.</summary>
    public static (uint Columns, uint Rows)? Size => SizeOf(StandardOutput);

    /// <summary>The width of the terminal at standard error; null when it is none. One that has no size gets 80.</summary>
    public static int? ErrorColumns() => SizeOf(StandardError) is not var (columns, _) ? null : columns > 0 ? (int)columns : 80;

    /// <summary>Standard input, terminal or not; keys come as UTF-8.</summary>
    public static Stream OpenInput() => OperatingSystem.IsWindows() ? WindowsConsole.OpenInput() : UnixTerminal.OpenInput();

    public static IDisposable OnResize(Action resized)
    {
        if (!OperatingSystem.IsWindows()) return PosixSignalRegistration.Create(PosixSignal.SIGWINCH, _ => resized());
        var last = Size;
        return new Timer(Poll, null, ResizePoll, ResizePoll);

        void Poll(object? state)
        {
            if (Size == last) return;
            last = Size;
            resized();
        }
    }

    public void Dispose() => _restore();

    static (uint Columns, uint Rows)? SizeOf(int stream) => OperatingSystem.IsWindows() ? WindowsConsole.SizeOf(stream) : UnixTerminal.SizeOf(stream);
}
