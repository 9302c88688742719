using Orchestrator.Contracts;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Contracts.Time;
using Orchestrator.Model.State;

namespace Orchestrator.Store.Archive;

/// <summary>Where a change is kept.</summary>
/// <param name="ReplacesImages">The old version may be the last one that needs an image.</param>
public sealed record ChangeClass(HistoryTier Tier, string Namespace, string Source = "", bool ReplacesImages = false)
{
    /// <summary>For what the rollback of any namespace may need.</summary>
    public const string AllNamespaces = "*";
}

/// <summary>The history on a server's disk.</summary>
/// <param name="Classify">Null for a change that is not kept.</param>
public sealed record ArchiveOptions(
    Func<RevisionChanges, Change, ChangeClass?> Classify,
    ClockJournal Journal,
    OutcomeLog Outcomes
)
{
    public static readonly TimeSpan DefaultAge = TimeSpan.FromDays(7);

    public TimeSpan Age { get; init; } = DefaultAge;

    /// <summary>Null for any number.</summary>
    public int? Revisions { get; init; }

    /// <summary>Null for a share of the disk.</summary>
    public long? MaxBytes { get; init; }

    /// <summary>A twentieth of the disk, within bounds. Status gives way first when the disk fills.</summary>
    internal long BytesFor(HistoryTier tier, FilesystemSpace? disk)
    {
        const long Least = 64 << 20,
            Most = 1 << 30,
            LowDisk = 128 << 20;
        var all = MaxBytes ?? long.Clamp((disk?.UsedBytes + disk?.AvailableBytes ?? 0) / 20, Least, Most);
        return tier switch
        {
            HistoryTier.People => all / 2,
            HistoryTier.Status when disk?.AvailableBytes < LowDisk => long.Min(all / 4, 1 << 20),
            _ => all / 4,
        };
    }

    // An instance method, so that a native program without an archive links no SQLite.
    internal HistoryArchive Open(StoreOptions store, ReplicatedCluster cluster) =>
        new(Path.Combine(store.DataDirectory, "history"), this, cluster, store.Keys);
}
