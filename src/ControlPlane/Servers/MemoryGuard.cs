using Microsoft.Extensions.Hosting;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.State;
using Orchestrator.ServerCore;
using Orchestrator.Store;
using Orchestrator.Store.Memory;

namespace Orchestrator.ControlPlane.Servers;

/// <summary>Measures the memory that is left, sets the budget's pressure, and returns garbage to the kernel under it.</summary>
sealed class MemoryGuard(ClusterStore store, OutcomeLog outcomes, ControlPlaneOptions options, TimeProvider clock)
    : BackgroundService
{
    static readonly TimeSpan Busy = TimeSpan.FromMilliseconds(100),
        Idle = TimeSpan.FromSeconds(1),
        MaxReadingAge = TimeSpan.FromSeconds(10);

    /// <summary>Until this much more is allocated, only other programs can have changed the reading.</summary>
    const long BytesPerReading = 4 << 20;

    /// <summary>A compacting collection pauses the process, for a time that grows with the heap.</summary>
    const long MaxCompactedBytes = 512 << 20,
        MaxCompactedFollowerBytes = 128 << 20;

    const long MinNotableBytes = 64 << 20;

    /// <summary>Less is not worth the pauses of the collections.</summary>
    const long MinReleasedBytes = 32 << 20;

    /// <summary>A watcher that is further behind a mass deletion lists again.</summary>
    static readonly TimeSpan WatcherLag = TimeSpan.FromSeconds(15);

    static readonly TimeSpan BetweenReturns = TimeSpan.FromSeconds(5);

    /// <summary>Collections take at most a tenth of the time.</summary>
    const int RestPerPause = 10;

    (long At, TimeSpan Pause) _collected;
    long _measuredAt;
    long _heapBytes;
    long _releasedBytes;
    int _returnsLeft;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        for (long allocated = 0, readAt = 0; store.Memory is { } budget; )
        {
            var isBusy = GC.GetTotalAllocatedBytes() - allocated > BytesPerReading;
            if (isBusy || clock.GetElapsedTime(readAt) > MaxReadingAge)
            {
                (allocated, readAt) = (GC.GetTotalAllocatedBytes(), clock.GetTimestamp());
                Check(budget);
                NameLargest(budget);
            }

            ReturnDeleted(isBusy);
            await Task.Delay(isBusy ? Busy : Idle, clock, stoppingToken);
        }
    }

    // The runtime frees old objects only under load. Every third round compacts, if this server may.
    void ReturnDeleted(bool isBusy)
    {
        _releasedBytes += store.SettleHistory(clock.GetUtcNow() - WatcherLag);
        if (_releasedBytes >= MinReleasedBytes)
            (_returnsLeft, _releasedBytes) = (BackgroundCollection.Rounds, 0);
        if (isBusy || _returnsLeft == 0 || clock.GetElapsedTime(_collected.At) < BetweenReturns)
            return;
        if (--_returnsLeft % 3 == 1 && MayCompact(LastLiveBytes(), store.IsSoleMember, store.IsSpare))
            Collect(LastLiveBytes());
        else
            BackgroundCollection.Start();
        _collected.At = clock.GetTimestamp();
    }

    static long LastLiveBytes() =>
        new[] { GC.GetGCMemoryInfo(GCKind.Background), GC.GetGCMemoryInfo(GCKind.FullBlocking) }
            .MaxBy(each => each.Index)
            .PromotedBytes;

    // In a cgroup the runtime limits its heap to three quarters, and fails allocations beyond that.
    MemoryReading Read()
    {
        var reading = MemoryReading.Read(reserve: options.EvictionMemoryBytes); // the server gives way before pods do
        var heapRoom = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes - GC.GetTotalMemory(false);
        return reading with { Available = long.Min(reading.Available, heapRoom) };
    }

    void Check(MemoryBudget budget)
    {
        var outcome = outcomes.For(DependencyChecks.ServerMemory);
        try
        {
            budget.Update(Read(), _heapBytes);
            if (
                budget.Pressure != MemoryPressure.None
                && clock.GetElapsedTime(_collected.At) > RestPerPause * _collected.Pause
            )
            {
                Collect(GC.GetTotalMemory(false));
                budget.Update(Read(), _heapBytes);
            }

            outcome.Record(
                budget.Pressure switch
                {
                    MemoryPressure.None => null,
                    MemoryPressure.High => $"little of {budget.Limit >> 20} MiB is left, so it slows clients",
                    _ => $"little of {budget.Limit >> 20} MiB is left, so it rejects new objects",
                }
            );
        }
        catch (IOException failure)
        {
            outcome.Failed(ErrorText.Of(failure));
        }
    }

    // Before there is pressure, because the pods lose that memory too.
    void NameLargest(MemoryBudget budget)
    {
        var notable = long.Max(MinNotableBytes, budget.Limit / 32);
        if (GC.GetTotalMemory(false) < 2 * notable || clock.GetElapsedTime(_measuredAt) < MaxReadingAge)
            return;
        _measuredAt = clock.GetTimestamp();
        if (LargestIn(store.Current, notable) is { } largest)
            outcomes.For(DependencyChecks.StateSize, retention: 3 * MaxReadingAge).Failed(largest);
    }

    /// <summary>Names the objects of one kind and namespace that take most memory, judged by one of them.</summary>
    internal static string? LargestIn(ClusterState state, long minBytes) =>
        state
            .Objects.Keys.SelectMany(state.All<Resource>)
            .GroupBy(each => (each.Kind, each.Namespace))
            .Select(same => (same.Key, Count: same.Count(), Bytes: (long)same.Count() * SizeOfMiddle(same)))
            .Where(each => each.Bytes >= minBytes)
            .OrderByDescending(each => each.Bytes)
            .Select(top =>
                $"{top.Count} of kind {top.Key.Kind}{(top.Key.Namespace is "" ? "" : $" in namespace {top.Key.Namespace}")} "
                + $"have about {top.Bytes >> 20} MiB"
            )
            .FirstOrDefault();

    static int SizeOfMiddle(IEnumerable<Resource> same) => ModelJson.Encode(same.ElementAt(same.Count() / 2)).Length;

    /// <summary>A server that the quorum needs never pauses: that would stall every write, or an election.</summary>
    internal static bool MayCompact(long heapBytes, bool isSoleMember, bool isSpare) =>
        isSoleMember ? heapBytes < MaxCompactedBytes : isSpare && heapBytes < MaxCompactedFollowerBytes;

    void Collect(long heapBytes)
    {
        var started = clock.GetTimestamp();
        var compacts = MayCompact(heapBytes, store.IsSoleMember, store.IsSpare);
        GC.Collect(
            GC.MaxGeneration,
            compacts ? GCCollectionMode.Aggressive : GCCollectionMode.Forced,
            compacts,
            compacts
        );
        _heapBytes = compacts ? GC.GetTotalMemory(false) : GC.GetGCMemoryInfo(GCKind.Background).PromotedBytes;
        _collected = (clock.GetTimestamp(), compacts ? clock.GetElapsedTime(started) : Idle);
    }
}
