using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;

namespace Orchestrator.NodeAgent.Session;

/// <summary>Keeps the last watermark across restarts. A damaged file or a full disk ends no session.</summary>
sealed partial class WatermarkFile(string path, ILogger log)
{
    volatile Watermark _latest = Load(path, log);

    public Watermark Latest => _latest;

    /// <summary>Completes when <see cref="Latest"/> is on the disk, or has failed to be written.</summary>
    public Task Saved { get; private set; } = Task.CompletedTask;

    public void Set(Watermark watermark)
    {
        _latest = watermark;
        Saved = Saved.ContinueWith(_ => Save(), TaskScheduler.Default);
    }

    static Watermark Load(string path, ILogger log)
    {
        try
        {
            return File.Exists(path) ? Watermark.Parser.ParseFrom(File.ReadAllBytes(path)) : new();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            LogFailed(log, path, failure.Message);
            return new();
        }
    }

    void Save()
    {
        try
        {
            DurableFile.Replace(path, _latest.ToByteArray(), DurableFile.OwnerOnly);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            LogFailed(log, path, failure.Message);
        }
    }

    [LoggerMessage(
        7798,
        LogLevel.Warning,
        "Failed to read or write {Path}; a rewind of the cluster may go unnoticed: {Problem}"
    )]
    private static partial void LogFailed(ILogger log, string path, string problem);
}
