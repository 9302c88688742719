using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts.Time;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Events;
using Orchestrator.ServerCore;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Controllers;

/// <summary>
/// Records and expires Events while this server leads. It reads the history behind everybody else and has no queue:
/// what does not fit into a round, or can't be written, is dropped.
/// </summary>
sealed partial class EventLoop(RequestPipeline pipeline, ClusterStore store, TimeProvider clock, ILogger<EventLoop> log)
{
    const string Author = "Events";

    /// <summary>Small enough that a heartbeat or status behind it in the log hardly waits.</summary>
    const int MaxOperationsPerCommand = 100;

    /// <summary>Enough for 200 pods that start at once. Of more, warnings are kept first.</summary>
    const int MaxEventsPerRound = 1000;

    /// <summary>How long changes are gathered. A burst of pods has started before its Events cost anything.</summary>
    static readonly TimeSpan Gathering = TimeSpan.FromSeconds(1);

    static readonly TimeSpan ExpiryPeriod = TimeSpan.FromMinutes(1);

    public async Task RunAsync(CancellationToken token)
    {
        var limiter = new EventLimiter();
        var (seen, expiredAt) = (store.Current.Revision, clock.GetTimestamp());
        while (true)
        {
            await WaitForChangeAsync(seen, token);
            await Task.Delay(Gathering, clock, token);
            var (state, after) = (store.Current, seen);
            seen = state.Revision;
            await UnlessUnavailableAsync(RecordAsync(Derive(state, after, limiter), token));
            var stored = store.Current.Objects.GetValueOrDefault(TransientKinds.Event)?.Count ?? 0;
            if (stored <= EventWrites.MaxStored && clock.GetElapsedTime(expiredAt) < ExpiryPeriod)
                continue;
            expiredAt = clock.GetTimestamp();
            limiter.Prune(clock.GetUtcNow());
            await UnlessUnavailableAsync(ExpireAsync(token));
        }
    }

    async Task UnlessUnavailableAsync(Task writes)
    {
        try
        {
            await writes;
        }
        catch (StoreUnavailableException unavailable)
        {
            Dropped(unavailable.Message);
        }
    }

    /// <summary>Also returns when it is time to expire Events.</summary>
    async Task WaitForChangeAsync(long after, CancellationToken token)
    {
        using var timeout = new CancellationTokenSource(ExpiryPeriod, clock);
        await store.ChangeAsync(after, Concerns, token, timeout.Token);
    }

    // The Events of clients count towards the limit too.
    static bool Concerns(Change change) =>
        ChangeEvents.Concerns(change)
        || (change is { Key.Kind: TransientKinds.Event, Before: null, Author: not Author });

    List<Occurrence> Derive(ClusterState state, long after, EventLimiter limiter)
    {
        var now = clock.GetUtcNow();
        var all = (
            from revision in store.RevisionsBetween(after, state.Revision)
            from change in revision.Changes.Where(ChangeEvents.Concerns)
            from occurrence in ChangeEvents.Of(change, state)
            where limiter.TryTake(occurrence, now)
            select occurrence with
            {
                Time = revision.Time,
            }
        ).ToList();
        if (all.Count <= MaxEventsPerRound)
            return all;
        Dropped($"{all.Count} came at once, and {MaxEventsPerRound} are kept");
        return [.. all.OrderByDescending(each => each.IsWarning).Take(MaxEventsPerRound)];
    }

    async Task RecordAsync(List<Occurrence> occurrences, CancellationToken token)
    {
        foreach (var batch in occurrences.Chunk(MaxOperationsPerCommand))
        {
            // A namespace or an Event may have been deleted since the state was read.
            const int MaxAttempts = 5;
            var result = await TryAsync();
            for (var attempt = 1; attempt < MaxAttempts && result is not Applied; attempt++)
                result = await TryAsync();
            if (result is not Applied)
                Dropped(result.ToString());

            Task<ApplyResult> TryAsync() =>
                WriteAsync(EventWrites.Record(store.Current, batch, new Ids(Random.Shared.Next())), token);
        }
    }

    async Task ExpireAsync(CancellationToken token)
    {
        // A batch that loses a race is found again in the next period.
        foreach (
            var batch in EventWrites
                .Expire(store.Current, clock.GetUtcNow(), clock.Rebase)
                .Chunk(MaxOperationsPerCommand)
        )
            await WriteAsync(batch, token);
    }

    // Without the leader's fence, which would let Events use the reserve of a full disk. An old leader's do no harm.
    Task<ApplyResult> WriteAsync(IReadOnlyList<Operation> operations, CancellationToken token) =>
        pipeline.WriteAsync(Author, fence: null, operations, token);

    [LoggerMessage(EventIds.EventsDropped, LogLevel.Information, "Events were dropped: {Reason}")]
    partial void Dropped(string reason);
}
