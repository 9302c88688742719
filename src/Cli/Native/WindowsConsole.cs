using System.Runtime.InteropServices;
using System.Text;

namespace Orchestrator.Cli.Native;

/// <summary>Makes the console of Windows behave as a Unix terminal: UTF-8, escape sequences and a raw mode.</summary>
static partial class WindowsConsole
{
    const int Input = 0,
        Output = 1,
        Error = 2;

    // The flags of SetConsoleMode.
    const uint ProcessedInput = 1,
        LineInput = 2,
        EchoInput = 4,
        VirtualTerminalInput = 0x200;
    const uint VirtualTerminalOutput = 4,
        NoAutoReturn = 8;

    static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false);

    public static bool HasInput => GetConsoleMode(HandleOf(Input), out _) != 0;

    /// <summary>Until the process ends: the shell shares these settings.</summary>
    public static void Prepare()
    {
        var page = GetConsoleOutputCP();
        _ = SetConsoleOutputCP(Utf8.CodePage); // fails without a console, which needs none
        var output = ChangeMode(Output, VirtualTerminalOutput, 0);
        var restore = ChangeMode(Error, VirtualTerminalOutput, 0) + output + (() => _ = SetConsoleOutputCP(page));
        AppDomain.CurrentDomain.ProcessExit += (_, _) => restore();
        Console.SetOut(new StreamWriter(Console.OpenStandardOutput(), Utf8) { AutoFlush = true, NewLine = "\n" });
        Console.SetError(new StreamWriter(Console.OpenStandardError(), Utf8) { AutoFlush = true, NewLine = "\n" });
        if (HasInput)
            Console.InputEncoding = Encoding.Unicode; // read by ReadConsoleW, whatever the code page
        else
            Console.SetIn(new StreamReader(Console.OpenStandardInput(), Utf8));
    }

    public static Stream OpenInput() =>
        HasInput
            ? Encoding.CreateTranscodingStream(Console.OpenStandardInput(), Encoding.Unicode, Utf8)
            : Console.OpenStandardInput();

    /// <returns>What undoes it.</returns>
    public static Action MakeRaw() =>
        ChangeMode(Input, VirtualTerminalInput, ProcessedInput | LineInput | EchoInput)
        + ChangeMode(Output, NoAutoReturn, 0);

    public static (uint Columns, uint Rows)? SizeOf(int stream)
    {
        // CONSOLE_SCREEN_BUFFER_INFO has the window's left, top, right and bottom from its sixth field.
        Span<short> info = stackalloc short[11];
        return GetConsoleScreenBufferInfo(HandleOf(stream), info) == 0
            ? null
            : ((uint)(info[7] - info[5] + 1), (uint)(info[8] - info[6] + 1));
    }

    // A redirected stream has no mode.
    static Action ChangeMode(int stream, uint set, uint clear)
    {
        var handle = HandleOf(stream);
        return GetConsoleMode(handle, out var before) != 0 && SetConsoleMode(handle, (before | set) & ~clear) != 0
            ? () => _ = SetConsoleMode(handle, before)
            : () => { };
    }

    static nint HandleOf(int stream) => GetStdHandle(-10 - stream);

    [LibraryImport("kernel32")]
    private static partial nint GetStdHandle(int number);

    [LibraryImport("kernel32")]
    private static partial int GetConsoleMode(nint console, out uint mode);

    [LibraryImport("kernel32")]
    private static partial int SetConsoleMode(nint console, uint mode);

    [LibraryImport("kernel32")]
    private static partial int GetConsoleOutputCP();

    [LibraryImport("kernel32")]
    private static partial int SetConsoleOutputCP(int page);

    [LibraryImport("kernel32")]
    private static partial int GetConsoleScreenBufferInfo(nint console, Span<short> info);
}
