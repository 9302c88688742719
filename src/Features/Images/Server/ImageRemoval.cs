using Orchestrator.ApiServer.Access;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Oci;

namespace Orchestrator.Registry;

/// <summary>`orch image rm` and `orch image prune`.</summary>
sealed class ImageRemoval(RegistryLog log, RegistryCollector collector, RegistryEviction eviction, TimeProvider clock)
{
    /// <summary>Removes a tag, or a manifest with its tags, and then what only that image needed.</summary>
    /// <param name="describe">Names an object that needs the image, as far as the caller may know it.</param>
    public async Task<PruneImagesReply> RemoveAsync(
        Caller caller,
        ImageReference image,
        bool force,
        Func<Resource, string> describe,
        CancellationToken token
    )
    {
        var (repository, reference) = image;
        var (removed, parts) = await log.RemoveAsync(
            transaction =>
            {
                var before = transaction.Index;
                if (
                    before.Resolve(repository, reference) is not { } manifest
                    || !RegistryAccess.MayDelete(before.State, caller, manifest)
                )
                    throw RegistryException.ManifestUnknown(repository, reference);
                var isTag = !ContentDigest.TryParse(reference, out _);
                var usage = ImageUsage.Of(before.State);
                var user = isTag ? usage.UserOf(repository, reference) : usage.UserOf(before, manifest);
                if (user is not null && !force)
                    throw new RegistryException(
                        400,
                        "DENIED",
                        $"{RepositoryNames.Display(repository, reference)} is needed by {describe(user)}; "
                            + "remove that first, or pass --force"
                    );
                if (isTag)
                    transaction.MoveTag(repository, reference, null);
                else
                    transaction.RemoveManifest(manifest);
                var parts = before.WithEntries([manifest]).Select(each => each.Digest).ToHashSet();
                return (Collected.Between(before, transaction.Index), parts);
            },
            token
        );
        var rule = GarbageCollection.Immediate with
        {
            Spares = each =>
                each.Repository != repository
                || !(parts.Contains(each.Digest) || (each.Subject is not null && parts.Contains(each.Subject))),
        };
        return Reply(removed.And(await collector.CollectAsync(rule, token)));
    }

    public async Task<PruneImagesReply> PruneAsync(PruneImagesRequest request, CancellationToken token)
    {
        var rule = GarbageCollection.Urgent with { IgnoresHistory = request.IgnoreHistory };
        if (request.Unfinished)
            rule = rule with { ReservedFor = TimeSpan.Zero };
        Collected total = new([], [], 0);
        RegistryIndex after;
        if (request.DryRun)
        {
            var before = await log.ReadAsync(token);
            var transaction = new RegistryTransaction(before.State, clock.GetUtcNow(), "dry-run");
            if (request.All)
                UntagUnused(transaction, rule, int.MaxValue);
            total = Collected.Between(before, after = collector.Preview(rule, transaction.Index));
        }
        else
        {
            while (
                request.All
                && await log.RemoveAsync(each => UntagUnused(each, rule, GarbageCollection.BatchSize), token)
                    is { Tags.Count: > 0 } batch
            )
                total = total.And(batch);
            total = total.And(await collector.CollectAsync(rule, token));
            after = await log.ReadAsync(token);
        }

        var reply = Reply(total);
        var withoutHistory = collector.Preview(rule = rule with { IgnoresHistory = true }, after);
        reply.HistoryBytes = after.UsedBytes() - withoutHistory.UsedBytes();
        reply.UnfinishedBytes =
            withoutHistory.UsedBytes()
            - collector.Preview(rule with { ReservedFor = TimeSpan.Zero }, withoutHistory).UsedBytes();
        return reply;
    }

    Collected UntagUnused(RegistryTransaction transaction, GarbageCollection rule, int limit)
    {
        var before = transaction.Index;
        // A tag is never evicted, so older history keeps its images only by digest when room is short.
        var usage = collector.UsageFor(
            eviction.IsTight(before) ? rule with { HistorySince = eviction.ProtectedSince } : rule,
            before
        );
        var unused = before
            .Tags()
            .Where(tag =>
                usage.UserOf(tag.Repository, tag.Tag) is null && usage.UserOf(tag.Repository, $"{tag.Digest}") is null
            );
        foreach (var tag in unused.Take(limit))
            transaction.MoveTag(tag.Repository, tag.Tag, null);
        return Collected.Between(before, transaction.Index);
    }

    static PruneImagesReply Reply(Collected collected) =>
        new()
        {
            Untagged = { collected.Tags.Select(tag => RepositoryNames.Display(tag.Repository, tag.Tag)) },
            Deleted =
            {
                collected.Manifests.Select(each => RepositoryNames.Display(each.Repository, $"{each.Digest}")),
            },
            FreedBytes = collected.FreedBytes,
        };
}
