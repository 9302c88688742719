using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model.Outcomes;
using Orchestrator.ServerCore;
using Orchestrator.Store;

namespace Orchestrator.Registry;

/// <summary>
/// Keeps this server's files equal to the store's entries: copies what is missing, removes what was collected, and
/// replaces what is damaged.
/// </summary>
sealed partial class BlobSync(
    ClusterStore store,
    BlobFiles files,
    BlobReplicas replicas,
    OutcomeLog outcomes,
    TimeProvider clock,
    ILogger<BlobSync> log
) : BackgroundService
{
    /// <summary>After a pass, so that the changes of a push share the next one.</summary>
    static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>Without a change, in case a file was deleted from under the server.</summary>
    static readonly TimeSpan Recheck = TimeSpan.FromMinutes(5);

    static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);
    static readonly TimeSpan ScrubInterval = TimeSpan.FromHours(24);

    /// <summary>So that a server which restarts daily scrubs too.</summary>
    static readonly TimeSpan FirstScrub = TimeSpan.FromHours(1);

    readonly SemaphoreSlim _sweeping = new(1, 1);
    string? _lastProblem;

    public async Task SweepAsync(CancellationToken token)
    {
        await _sweeping.WaitAsync(token);
        try
        {
            await files.SweepAsync(async () =>
                new RegistryIndex(await store.ReadAsync(token)).Files().Select(entry => entry.Digest)
            );
        }
        finally
        {
            _sweeping.Release();
        }
    }

    /// <summary>Reads every file, and removes those that don't match their digest.</summary>
    public async Task ScrubAsync(CancellationToken token)
    {
        foreach (var (_, digest, size) in new RegistryIndex(store.Current).ReplicatedFiles())
            if (await replicas.OpenLocalAsync(digest, size, verify: true, token) is { } file)
                await file.DisposeAsync();
    }

    public override void Dispose()
    {
        _sweeping.Dispose();
        base.Dispose();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var (scrubbed, interval) = (clock.GetTimestamp(), FirstScrub);
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                var revision = store.Current.Revision;
                if (clock.GetElapsedTime(scrubbed) > interval)
                {
                    (scrubbed, interval) = (clock.GetTimestamp(), ScrubInterval);
                    await ScrubAsync(stoppingToken);
                }

                await SweepAsync(stoppingToken);
                var isComplete = await CatchUpAsync(stoppingToken);
                await Task.Delay(isComplete ? Pause : RetryDelay, clock, stoppingToken);
                if (isComplete)
                    await WaitForChangeAsync(revision, stoppingToken);
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
                when (failure is StoreUnavailableException or IOException or UnauthorizedAccessException)
            {
                if (failure is not StoreUnavailableException) // the store logs its own trouble
                    Report(failure.Message);
                await Task.Delay(RetryDelay, clock, stoppingToken)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    async Task<bool> CatchUpAsync(CancellationToken token)
    {
        string? problem = null;
        foreach (var (_, digest, size) in new RegistryIndex(store.Current).ReplicatedFiles())
        {
            try
            {
                if (!files.Has(digest, size))
                    await replicas.FetchAsync(digest, size, null).WaitAsync(token);
            }
            catch (RegistryException failure)
            {
                problem ??= failure.Message;
            }
        }

        Report(problem);
        return problem is null;
    }

    async Task WaitForChangeAsync(long after, CancellationToken token)
    {
        using var timeout = new CancellationTokenSource(Recheck, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(token, timeout.Token);
        try
        {
            await store.ChangeAsync(after, static change => change.Key == RegistryTransaction.Head, either.Token);
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            // Time to look anyway.
        }
    }

    // Logs once for each stretch of failures.
    void Report(string? problem)
    {
        if (problem is not null && _lastProblem is null)
            Incomplete(problem);
        _lastProblem = problem;
        outcomes.For(DependencyChecks.RegistryReplication).Record(problem is null ? null : ErrorText.Redact(problem));
    }

    [LoggerMessage(
        EventIds.BlobsMissing,
        LogLevel.Warning,
        "Synchronizing the registry's blobs failed, and is retried: {Problem}"
    )]
    partial void Incomplete(string problem);
}
