using Serilog;
using Serilog.Core;
using Serilog.Events;

namespace Orchestrator.Daemon.Hosting;

/// <param name="Directory">Null for <c>audit</c> in the data directory.</param>
/// <param name="Files">0 for no audit log.</param>
sealed record AuditSettings(string? Directory = null, int FileMebibytes = 16, int Files = 8);

/// <summary>The audit log's files, rotated by size. A line that can't be written is reported, and fails no request.</summary>
sealed class AuditFile : ILoggingFailureListener, IDisposable
{
    const int ReportIntervalMilliseconds = 60_000;

    readonly Logger _lines;
    readonly Serilog.ILogger _log;
    long _nextReport;

    /// <exception cref="StartException">The directory that was asked for can't be made.</exception>
    public AuditFile(ServerSettings settings, Serilog.ILogger log)
    {
        _log = log;
        var directory = settings.Audit.Directory ?? DefaultDirectory(settings);
        try
        {
            Directory.CreateDirectory(
                directory,
                UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
            );
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            if (settings.Audit.Directory is not null)
                throw new StartException($"--audit-log-dir {directory} can't be used: {failure.Message}");
            Report(failure.Message); // a server must start on a full disk
        }

        _lines = new LoggerConfiguration()
            .WriteTo.Fallible(
                sinks =>
                    sinks.File(
                        Path.Combine(directory, "audit.log"),
                        outputTemplate: "{Line}\n",
                        formatProvider: System.Globalization.CultureInfo.InvariantCulture,
                        fileSizeLimitBytes: (long)settings.Audit.FileMebibytes << 20,
                        rollOnFileSizeLimit: true,
                        retainedFileCountLimit: settings.Audit.Files
                    ),
                this
            )
            .CreateLogger();
    }

    public static string DefaultDirectory(ServerSettings settings) => Path.Combine(settings.DataDirectory, "audit");

    public void Write(string line) => _lines.Information("{Line}", line);

    public void OnLoggingFailed(
        object sender,
        LoggingFailureKind kind,
        string message,
        IReadOnlyCollection<LogEvent>? events,
        Exception? exception
    ) => Report(exception?.Message ?? message);

    public void Dispose() => _lines.Dispose();

    void Report(string problem)
    {
        if (Environment.TickCount64 < Volatile.Read(ref _nextReport))
            return;
        Volatile.Write(ref _nextReport, Environment.TickCount64 + ReportIntervalMilliseconds);
        _log.Warning("Failed to write the audit log; requests are served but not recorded: {Problem}", problem);
    }
}
