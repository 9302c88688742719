using Orchestrator.Model.Meta;

namespace Orchestrator.ControlPlane.Registry;

/// <summary>Decides which entries of the registry nothing needs any more. Pure.</summary>
/// <param name="UntaggedFor">How long a manifest stays after it was pushed or lost a tag.</param>
/// <param name="ReservedFor">How long a push may take from its first blob to its tag.</param>
sealed record GarbageCollection(TimeSpan UntaggedFor, TimeSpan ReservedFor)
{
    public static TimeSpan Reservation { get; } = TimeSpan.FromHours(1);

    /// <summary>Entries that one transaction removes, well below what the store allows.</summary>
    public const int BatchSize = 2000;

    /// <summary>What runs by itself.</summary>
    public static GarbageCollection Periodic { get; } = new(TimeSpan.FromHours(24), Reservation);

    /// <summary>For `orch image prune`, and when the quota is reached.</summary>
    public static GarbageCollection Immediate { get; } = new(TimeSpan.Zero, Reservation);

    /// <summary>Whether what only `orch rollback` needs is garbage.</summary>
    public bool IgnoresHistory { get; init; }

    /// <summary>Manifests that stay in any case.</summary>
    public Func<ManifestEntry, bool> Spares { get; init; } = static _ => false;

    /// <summary>
    /// Indexes come before their entries and manifests before their blobs, so any prefix can be removed.
    /// </summary>
    public List<ContentEntry> Find(RegistryIndex index, ImageUsage usage, DateTimeOffset now)
    {
        var manifests = index.Manifests().ToList();
        var roots = index
            .Tags()
            .Select(tag => new ImageReference(tag.Repository, tag.Tag))
            .Concat(usage.References)
            .Select(image => index.Resolve(image.Repository, image.Reference))
            .OfType<ManifestEntry>()
            .Concat(
                manifests.Where(each =>
                    Spares(each) || IsReserved(each) || IsWithin(each.Untagged ?? each.Pushed, UntaggedFor)
                )
            );

        // A signature or another referrer lives as long as its subject.
        var referrers = manifests
            .Where(each => each.Subject is not null)
            .ToLookup(each => RegistryEntry.KeyOf(ManifestEntry.Kind, each.Repository, $"{each.Subject}"));
        HashSet<ResourceKey> live = [];
        Stack<ManifestEntry> open = new(roots);
        while (open.TryPop(out var root))
        {
            foreach (var manifest in index.WithEntries([root]).Where(each => live.Add(each.Key())))
            {
                live.UnionWith(
                    manifest.Blobs.Select(blob => RegistryEntry.KeyOf(BlobEntry.Kind, root.Repository, blob))
                );
                foreach (var referrer in referrers[manifest.Key()])
                    open.Push(referrer);
            }
        }

        return
        [
            .. manifests.Where(each => !live.Contains(each.Key())).OrderByDescending(each => each.Depth),
            .. index.Blobs().Where(each => !live.Contains(each.Key()) && !IsReserved(each)),
        ];

        bool IsReserved(ContentEntry entry) => entry.Reserved is { } since && IsWithin(since, ReservedFor);

        // Another server's clock may be ahead.
        bool IsWithin(DateTimeOffset since, TimeSpan span) => span > TimeSpan.Zero && now - since < span;
    }

    /// <summary>Drops what tags remember of revisions that are gone.</summary>
    public static void ForgetRevisions(RegistryTransaction transaction)
    {
        var tags = transaction.Index.RememberedTags().Where(tag => tag.Revisions.Count > 0).ToList();
        if (tags.Count == 0)
            return;
        var present = WorkloadRevision.All(transaction.Index.State).Select(revision => revision.Id).ToHashSet();
        foreach (var tag in tags.TakeWhile(_ => transaction.Count < 2 * BatchSize))
            transaction.PutTag(
                tag with
                {
                    Revisions = tag.Revisions.Where(each => present.Contains(each.Key)).ToDictionary(),
                }
            );
    }
}
