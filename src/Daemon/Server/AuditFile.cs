using Orchestrator.NodeHost.Hosting;
using Serilog;
using Serilog.Core;
using Serilog.Events;

namespace Orchestrator.Daemon.Server;

/// <param name="Directory">Null for <c>audit</c> in the data directory.</param>
/// <param name="Files">0 for no audit log.</param>
sealed record AuditSettings(string? Directory = null, int FileMebibytes = 16, int Files = 8);

/// <summary>The audit log's files, rotated by size. A line that can't be written is reported, and fails no request.</summary>
sealed class AuditFile : ILoggingFailureListener, IDisposable
{
    const int ReportIntervalMilliseconds = 60_000;

    const int SpaceIntervalMilliseconds = 1000;

    /// <summary>On a full disk the store frees its reserve for heartbeats and deletions, and this log must not take it.</summary>
    const long MinFreeBytes = 64 << 20;

    readonly DriveInfo _disk;
    readonly Logger _lines;
    readonly Serilog.ILogger _log;
    long _nextReport;
    long _nextSpaceCheck;
    volatile bool _hasSpace = true;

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

        _disk = new DriveInfo(settings.Audit.Directory ?? settings.DataDirectory);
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

    public void Write(string line)
    {
        try
        {
            if (IsDue(ref _nextSpaceCheck, SpaceIntervalMilliseconds))
                _hasSpace = _disk.AvailableFreeSpace >= MinFreeBytes;
        }
        catch (IOException failure)
        {
            Report(failure.Message);
        }

        if (_hasSpace)
            _lines.Information("{Line}", line);
        else
            Report($"less than {MinFreeBytes >> 20} MiB are free in {_disk.Name}");
    }

    public void OnLoggingFailed(
        object sender,
        LoggingFailureKind kind,
        string message,
        IReadOnlyCollection<LogEvent>? events,
        Exception? exception
    ) => Report(exception?.Message ?? message);

    public void Dispose() => _lines.Dispose();

    static bool IsDue(ref long next, int intervalMilliseconds)
    {
        if (Environment.TickCount64 < Volatile.Read(ref next))
            return false;
        Volatile.Write(ref next, Environment.TickCount64 + intervalMilliseconds);
        return true;
    }

    void Report(string problem)
    {
        if (IsDue(ref _nextReport, ReportIntervalMilliseconds))
            _log.Warning("Failed to write the audit log; requests are served but not recorded: {Problem}", problem);
    }
}
