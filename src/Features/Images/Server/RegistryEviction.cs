using Microsoft.Extensions.Logging;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Contracts.Time;
using Orchestrator.Model.Outcomes;
using Orchestrator.ServerCore;
using Orchestrator.Store;

namespace Orchestrator.Registry;

/// <summary>
/// Makes room when the quota or this server's disk runs out: garbage goes first, then the images that only old history
/// needs, oldest first. Those of the last day stay.
/// </summary>
sealed partial class RegistryEviction(
    ClusterStore store,
    BlobFiles files,
    RegistryCollector collector,
    ClockJournal journal,
    OutcomeLog outcomes,
    TimeProvider clock,
    ILogger<RegistryEviction> log
)
{
    /// <summary>How much history keeps its images, in the order in which it is tried.</summary>
    static readonly int[] HistoryDays = [6, 5, 4, 3, 2, 1];

    static readonly TimeSpan ReportedFor = TimeSpan.FromHours(1);

    /// <summary>The start of the history whose images are never evicted.</summary>
    public DateTimeOffset ProtectedSince => Since(HistoryDays[^1], isUrgent: true);

    /// <summary>Whether a week of images may not fit.</summary>
    public bool IsTight(RegistryIndex index) => index.UsedBytes() > files.QuotaBytes / 2 || files.HeadroomShortfall > 0;

    /// <summary>Acts before a filling disk evicts pods.</summary>
    public Task KeepHeadroomAsync(CancellationToken token) =>
        EvictAsync(() => files.HeadroomShortfall > 0, isUrgent: false, token);

    /// <summary>For a push that would be rejected.</summary>
    public Task MakeRoomAsync(Func<bool> isFull, CancellationToken token) => EvictAsync(isFull, isUrgent: true, token);

    async Task EvictAsync(Func<bool> isFull, bool isUrgent, CancellationToken token)
    {
        if (!isFull() || !store.Members.Contains(store.Self))
            return;
        var rule = isUrgent ? GarbageCollection.Urgent : GarbageCollection.Periodic;
        RegistryIndex index = new(store.Current);
        var smallest = collector.Preview(rule with { HistorySince = Since(HistoryDays[^1], isUrgent) }, index);
        if (smallest.State.Count == index.State.Count)
            return;
        await collector.CollectAsync(rule, token);
        foreach (var days in HistoryDays.TakeWhile(_ => isFull()))
        {
            var evicted = await collector.CollectAsync(rule with { HistorySince = Since(days, isUrgent) }, token);
            if (evicted is { Manifests.Count: 0, Tags.Count: 0 })
                continue;
            Evicted(days, evicted.FreedBytes);
            outcomes
                .For(DependencyChecks.RollbackImages, retention: ReportedFor)
                .Failed($"a rollback by more than {days}d may lack its images");
        }
    }

    // After an upgrade the journal is empty. The wall clock then only picks what goes for a push that does not fit.
    DateTimeOffset Since(int days, bool isUrgent) =>
        isUrgent && journal.Cutoff(TimeSpan.FromDays(HistoryDays[^1])) == DateTimeOffset.MinValue
            ? clock.GetUtcNow().AddDays(-days)
            : journal.Cutoff(TimeSpan.FromDays(days));

    [LoggerMessage(
        EventIds.ImagesEvicted,
        LogLevel.Warning,
        "Evicted the images that only history older than {Days}d needs, and freed {Bytes} bytes"
    )]
    partial void Evicted(int days, long bytes);
}
