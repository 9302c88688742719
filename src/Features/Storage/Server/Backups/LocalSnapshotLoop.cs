using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model.Outcomes;
using Orchestrator.Store;

namespace Orchestrator.Volumes.Backups;

/// <summary>On every server: keeps recent snapshots of the state, whether or not backups are scheduled.</summary>
sealed partial class LocalSnapshotLoop(
    ClusterStore store,
    TimeProvider clock,
    ILogger<LocalSnapshotLoop> log,
    OutcomeLog? outcomes = null
) : BackgroundService
{
    public static readonly TimeSpan Interval = TimeSpan.FromHours(12),
        CheckInterval = TimeSpan.FromMinutes(5);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (store.LocalSnapshots is { } snapshots)
        {
            await Task.Delay(CheckInterval, clock, stoppingToken);
            try
            {
                if ((clock.GetUtcNow() - snapshots.Newest(LocalSnapshots.Periodic))?.Duration() < Interval)
                    continue;
                var path = store.SaveLocalSnapshot(LocalSnapshots.Periodic);
                Saved(path);
                Record(null);
            }
            catch (Exception failure) when (failure is DiskFullException or IOException or UnauthorizedAccessException)
            {
                NotSaved(failure.Message);
                Record(failure.Message);
            }
        }
    }

    void Record(string? error) => outcomes?.For(DependencyChecks.Snapshots).Record(error);

    [LoggerMessage(7600, LogLevel.Information, "Saved a snapshot of the state as {Path}")]
    partial void Saved(string path);

    [LoggerMessage(7601, LogLevel.Warning, "Failed to save a local snapshot of the state; will retry: {Problem}")]
    partial void NotSaved(string problem);
}
