using Orchestrator.Model.Meta;

namespace Orchestrator.Registry;

/// <summary>Decides which entries of the registry nothing needs any more. Pure.</summary>
/// <param name="UntaggedFor">How long a manifest stays after it was pushed or lost a tag.</param>
/// <param name="ReservedFor">How long a push may take from its first blob to its tag.</param>
sealed record GarbageCollection(TimeSpan UntaggedFor, TimeSpan ReservedFor)
{
    public static TimeSpan Reservation { get; } = TimeSpan.FromHours(1);

    /// <summary>Entries that one transaction removes, well below what the store allows.</summary>
    public const int BatchSize = 2000;

    /// <summary>What runs by itself.</summary>
    public static GarbageCollection Periodic { get; } = new(TimeSpan.FromHours(24), Reservation) { ExpiresTags = true };

    /// <summary>For `orch image rm`.</summary>
    public static GarbageCollection Immediate { get; } = new(TimeSpan.Zero, Reservation);

    /// <summary>For `orch image prune`, and a push that does not fit.</summary>
    public static GarbageCollection Urgent { get; } = Immediate with { ExpiresTags = true };

    /// <summary>Whether what only `orch rollback` needs is garbage.</summary>
    public bool IgnoresHistory { get; init; }

    /// <summary>What only versions replaced before this need is garbage. Null respects the whole history.</summary>
    public DateTimeOffset? HistorySince { get; init; }

    /// <summary>Whether the <see cref="TagRetention"/>, if any, is applied first.</summary>
    public bool ExpiresTags { get; init; }

    /// <summary>Manifests that stay in any case.</summary>
    public Func<ManifestEntry, bool> Spares { get; init; } = static _ => false;

    /// <summary>
    /// Indexes come before their entries and manifests before their blobs, so any prefix can be removed.
    /// </summary>
    /// <param name="cutoff">For an age, the time before which a timestamp is certainly that old.</param>
    public List<ContentEntry> Find(RegistryIndex index, ImageUsage usage, Func<TimeSpan, DateTimeOffset> cutoff)
    {
        var (untagged, reserved) = (Since(UntaggedFor), Since(ReservedFor));
        var manifests = index.Manifests().ToList();
        var roots = index
            .Tags()
            .Select(tag => new ImageReference(tag.Repository, tag.Tag))
            .Concat(usage.References)
            .Select(image => index.Resolve(image.Repository, image.Reference))
            .OfType<ManifestEntry>()
            .Concat(
                manifests.Where(each => Spares(each) || IsReserved(each) || (each.Untagged ?? each.Pushed) > untagged)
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

        bool IsReserved(ContentEntry entry) => entry.Reserved > reserved;

        // Another server's clock may be ahead.
        DateTimeOffset Since(TimeSpan age) => age > TimeSpan.Zero ? cutoff(age) : DateTimeOffset.MaxValue;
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
                    PushRevision = tag.OrderIn(transaction.Index),
                }
            );
    }
}
