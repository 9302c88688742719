using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Contracts.Time;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.State;
using Orchestrator.ServerCore;

namespace Orchestrator.Registry;

/// <summary>What a collection removed.</summary>
sealed record Collected(IReadOnlyList<TagEntry> Tags, IReadOnlyList<ManifestEntry> Manifests, long FreedBytes)
{
    public static Collected Between(RegistryIndex before, RegistryIndex after) =>
        new(
            [.. before.Tags().Where(tag => after.Tag(tag.Repository, tag.Tag)?.Digest is null)],
            [.. before.Manifests().Where(each => after.Manifest(each.Repository, each.Digest) is null)],
            before.UsedBytes() - after.UsedBytes()
        );

    public Collected And(Collected next) =>
        new([.. Tags, .. next.Tags], [.. Manifests, .. next.Manifests], FreedBytes + next.FreedBytes);
}

/// <summary>
/// Removes garbage from the store's entries; each server then removes its files (<see cref="BlobSync"/>).
/// </summary>
sealed partial class RegistryCollector(
    RegistryLog log,
    BlobSync sync,
    RegistryStorage storage,
    ClockJournal journal,
    OutcomeLog outcomes,
    TimeProvider clock,
    ILogger<RegistryCollector> logger
) : ILeaderTask
{
    static readonly TimeSpan Interval = TimeSpan.FromMinutes(10);

    /// <remarks>It needs no fence: concurrent registry transactions conflict, even across leaders.</remarks>
    public async Task RunAsync(Fence fence, CancellationToken token)
    {
        while (true)
        {
            await Task.Delay(Interval, clock, token);
            var outcome = outcomes.For(DependencyChecks.RegistryCollection, retention: 2 * Interval);
            try
            {
                if ((await log.ReadAsync(token)).Files().Any())
                    await CollectAsync(GarbageCollection.Periodic, token);
                outcome.Succeeded();
            }
            catch (Exception failure) when (!token.IsCancellationRequested)
            {
                outcome.Failed(ErrorText.Of(failure));
                throw;
            }
        }
    }

    public async Task<Collected> CollectAsync(GarbageCollection rule, CancellationToken token)
    {
        Collected total = new([], [], 0);
        for (var more = true; more; )
        {
            (var batch, more) = await log.RemoveAsync(
                transaction =>
                {
                    var before = transaction.Index;
                    var expired = ExpiredTags(rule, before).Take(GarbageCollection.BatchSize).ToList();
                    expired.ForEach(tag => transaction.MoveTag(tag.Repository, tag.Tag, null));
                    if (expired.Count > 0)
                        return (Collected.Between(before, transaction.Index), true);
                    var garbage = Find(rule, before);
                    foreach (var entry in garbage.Take(GarbageCollection.BatchSize))
                        transaction.Remove(entry);
                    GarbageCollection.ForgetRevisions(transaction);
                    return (Collected.Between(before, transaction.Index), garbage.Count > GarbageCollection.BatchSize);
                },
                token
            );
            total = total.And(batch);
        }

        foreach (var tag in total.Tags)
            Expired(tag.Repository, tag.Tag);
        if (total.FreedBytes > 0)
        {
            await sync.SweepAsync(token);
            Freed(total.Manifests.Count, total.FreedBytes);
        }

        return total;
    }

    /// <summary>The registry as a collection would leave it.</summary>
    public RegistryIndex Preview(GarbageCollection rule, RegistryIndex index)
    {
        index = Without(ExpiredTags(rule, index));
        return Without(Find(rule, index));

        RegistryIndex Without(IEnumerable<RegistryEntry> entries) =>
            new(entries.Aggregate(index.State, (state, entry) => state.Without(entry.Key())));
    }

    public ImageUsage UsageFor(GarbageCollection rule, RegistryIndex index) =>
        rule.IgnoresHistory ? ImageUsage.Of(index.State) : log.UsageWithHistory(index.State, rule.HistorySince);

    IEnumerable<TagEntry> ExpiredTags(GarbageCollection rule, RegistryIndex index) =>
        rule.ExpiresTags && storage.Retention is { } retention
            ? retention.Expired(index, UsageFor(rule, index), journal.Cutoff)
            : [];

    List<ContentEntry> Find(GarbageCollection rule, RegistryIndex index) =>
        rule.Find(index, UsageFor(rule, index), journal.Cutoff);

    [LoggerMessage(EventIds.TagExpired, LogLevel.Information, "Retention removed the unused tag {Repository}:{Tag}")]
    partial void Expired(string repository, string tag);

    [LoggerMessage(
        EventIds.ImagesCollected,
        LogLevel.Information,
        "Removed {Manifests} unused manifests from the registry, and freed {Bytes} bytes"
    )]
    partial void Freed(int manifests, long bytes);
}
