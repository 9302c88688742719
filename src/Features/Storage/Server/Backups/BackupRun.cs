using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.Model.State;
using Orchestrator.ServerCore.Leading;
using Orchestrator.Store;

namespace Orchestrator.Volumes.Backups;

/// <summary>One whole-cluster backup: volumes, then the state that names their snapshots, a trial restore, and retention.</summary>
sealed partial class BackupRun(VolumeCluster cluster, StateBackups states, BackupSettings settings, ILogger log)
{
    /// <summary>Keeps the record small. The log has all.</summary>
    const int MaxFailures = 20;

    /// <summary>Ends a restic that waits for a silent server.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromDays(2);

    readonly List<string> _failures = [];
    BackupProgress _progress = BackupProgress.Of(cluster.Current(), settings);

    public async Task RunAsync(Func<byte[], byte[]> unseal, string serverOptions, CancellationToken token)
    {
        var run = _progress.Run ?? $"{settings.Series(cluster.Current())}-{BackupSettings.NewId()}";
        if (_progress.Run is null)
            await SaveAsync(
                _progress with
                {
                    Run = run,
                    Activity = "opening the target",
                    Started = cluster.Clock.GetUtcNow(),
                    Served = settings.Requested,
                    ServerOptions = serverOptions,
                },
                token
            );
        using var wanted = CancellationTokenSource.CreateLinkedTokenSource(token);
        wanted.CancelAfter(Timeout);
        var watching = CancelWhenRescheduledAsync(wanted);
        try
        {
            await BackUpAsync(run, settings.Target(unseal), wanted.Token);
        }
        catch (Exception failure) when (IsFinal(failure, token))
        {
            var step = _progress.Saved == _progress.Started ? "old backups were not removed" : "the last backup failed";
            _failures.Insert(
                0,
                wanted.IsCancellationRequested
                    ? "the last backup timed out, or was rescheduled"
                    : $"{step}: {failure.Reason()}"
            );
        }
        finally
        {
            await wanted.CancelAsync();
            await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        _failures.ForEach(failure => Failed(log, failure));
        await SaveAsync(
            _progress with
            {
                Run = null,
                Activity = null,
                Failures = [.. _failures.Take(MaxFailures)],
            },
            token
        );
    }

    // After an election or a stall of the store, the run is continued.
    static bool IsFinal(Exception failure, CancellationToken token) =>
        !token.IsCancellationRequested && failure is DiskFullException or not StoreUnavailableException;

    async Task BackUpAsync(string run, BackupRepository target, CancellationToken token)
    {
        await states.RequireAsync(settings, target, token);
        VolumeRun volumes = new(cluster, settings, target, run, states.Open, activity => ReportAsync(activity, token));
        _failures.AddRange(await volumes.BackUpAsync(token));
        var snapshot = await states.SaveAsync(settings, target, Reporting("saving the state and images", token), token);
        await SaveAsync(_progress with { Saved = _progress.Started }, token);
        Saved(log, snapshot.Id, target.Root);
        if (_progress.NeedsVerification(settings))
            await VerifyAsync(volumes, target, snapshot, token);
        if (_progress.VerifyFailure is not null)
            return; // the old ones may be the only good ones
        await ReportAsync("removing old backups", token);
        await volumes.PruneAsync(
            snapshot.Schedule,
            await states.PruneAsync(settings, target, snapshot, _progress.VerifiedSnapshot, token),
            token
        );
    }

    async Task VerifyAsync(VolumeRun volumes, BackupRepository target, BackupSnapshot snapshot, CancellationToken token)
    {
        string? problem = null;
        try
        {
            var saved = await states.VerifyAsync(
                target,
                snapshot,
                Reporting("verifying the state and images", token),
                token
            );
            await volumes.VerifyAsync(SavedVolume.All(saved, settings), token);
            await volumes.VerifyAsync(SavedMount.All(saved), token);
        }
        catch (Exception failure) when (IsFinal(failure, token))
        {
            problem = failure.Reason();
            Failed(log, $"a trial restore failed: {problem}");
        }

        var next = _progress with
        {
            VerifyFailure = problem,
            VerifyServed = Math.Min(settings.VerifyRequested, _progress.Served),
        };
        await SaveAsync(
            problem is null && _failures.Count == 0
                ? next with
                {
                    Verified = next.Started,
                    VerifiedSnapshot = snapshot.Id,
                }
                : next,
            token
        );
    }

    async Task CancelWhenRescheduledAsync(CancellationTokenSource wanted)
    {
        for (
            var state = cluster.Current();
            BackupSettings.Of(state)?.Since == settings.Since;
            state = cluster.Current()
        )
            await cluster.ChangeAsync(
                state.Revision,
                change => change.Key.Name == BackupSettings.Name,
                Timeout,
                wanted.Token
            );
        await wanted.CancelAsync();
    }

    ResticProgress Reporting(string activity, CancellationToken token) =>
        (_, retrying) => ReportAsync(retrying is "" ? activity : $"{activity}: retrying {retrying}", token);

    Task ReportAsync(string activity, CancellationToken token) =>
        activity == _progress.Activity ? Task.CompletedTask : SaveAsync(_progress with { Activity = activity }, token);

    async Task SaveAsync(BackupProgress progress, CancellationToken token)
    {
        if (
            await cluster.WriteAsync([cluster.Current().Put(BackupProgress.Name, progress)], token)
            is not Applied
                and var result
        )
            throw new IOException($"the store rejected the backup's progress: {result}");
        _progress = progress;
    }

    [LoggerMessage(7602, LogLevel.Information, "Saved cluster backup {Snapshot} to {Target}")]
    private static partial void Saved(ILogger log, string snapshot, string target);

    [LoggerMessage(7603, LogLevel.Error, "Cluster backup: {Problem}")]
    private static partial void Failed(ILogger log, string problem);
}
