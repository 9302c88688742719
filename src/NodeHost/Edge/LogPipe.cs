using System.Text;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts.Native;
using Serilog.Core;
using Serilog.Events;
using Serilog.Formatting;
using Serilog.Parsing;

namespace Orchestrator.NodeHost.Edge;

/// <summary>
/// Carries the edge process's log to the daemon. While no daemon reads, the pipe holds 64 KiB; further lines are
/// dropped and counted, so that no request waits for the log.
/// </summary>
sealed class LogPipe : ILogEventSink, IDisposable
{
    const int StandardOutput = 1,
        StandardError = 2;

    readonly Lock _access = new();
    readonly ITextFormatter _formatter;
    readonly SafeFileHandle _writeEnd;
    long _dropped;

    public LogPipe(ITextFormatter formatter)
    {
        Span<int> ends = stackalloc int[2];
        Libc.Check(Libc.Pipe2(ends, Libc.OCloexec), "pipe2");
        (_formatter, ReadEnd, _writeEnd) = (formatter, Libc.Own(ends[0], "pipe2"), Libc.Own(ends[1], "pipe2"));
        Libc.Check(Libc.Fcntl(_writeEnd, Libc.FSetfl, Libc.ONonblock), "fcntl of the log pipe");
    }

    public SafeFileHandle ReadEnd { get; }

    /// <summary>In the daemon: copies the lines to its own log. Completes when the edge process has exited.</summary>
    public static Task CopyAsync(SafeFileHandle readEnd) =>
        Task.Factory.StartNew(
            () =>
            {
                using StreamReader reader = new(new FileStream(readEnd, FileAccess.Read, bufferSize: 0));
                while (reader.ReadLine() is { } line)
                    Console.Error.WriteLine(line);
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    /// <summary>Sends the runtime's crash reports here too: the daemon that started this process reads its streams no further.</summary>
    public void ReplaceStandardStreams()
    {
        Libc.Check(Libc.Dup2(_writeEnd, StandardOutput), "dup2");
        Libc.Check(Libc.Dup2(_writeEnd, StandardError), "dup2");
    }

    public void Emit(LogEvent logEvent)
    {
        lock (_access)
        {
            if (_dropped > 0 && TryWrite(DropNotice(logEvent.Timestamp)))
                _dropped = 0;
            if (!TryWrite(logEvent))
                _dropped++;
        }
    }

    public void Dispose()
    {
        _writeEnd.Dispose();
        ReadEnd.Dispose();
    }

    LogEvent DropNotice(DateTimeOffset now) =>
        new(
            now,
            LogEventLevel.Warning,
            null,
            new MessageTemplateParser().Parse(
                "{Count} log lines of the edge process were dropped while orchd did not read them"
            ),
            [new("Count", new ScalarValue(_dropped))]
        );

    bool TryWrite(LogEvent logEvent)
    {
        using StringWriter text = new();
        _formatter.Format(logEvent, text);
        var bytes = Encoding.UTF8.GetBytes(text.ToString());
        return Libc.Write(_writeEnd, bytes, (nuint)bytes.Length) == bytes.Length;
    }
}
