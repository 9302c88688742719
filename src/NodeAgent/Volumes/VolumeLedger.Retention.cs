using Orchestrator.Contracts.Time;
using Orchestrator.Model.Meta;
using Orchestrator.Reconcile.Volumes.Inventory;

namespace Orchestrator.NodeAgent.Volumes;

// How long the trash and the identities of moved volumes are kept.
sealed partial class VolumeLedger
{
    /// <summary>Identities without a volume. Only a cluster that is restored to before their move reads them.</summary>
    internal const int MaxTombstones = 1000;

    /// <summary>So many expired volumes lead an inventory that is too long, so that the leader can purge them.</summary>
    const int ExpiredBatch = 32;

    /// <summary>A clock that has just been set back may be the wrong one.</summary>
    static readonly TimeSpan RepairDelay = TimeSpan.FromHours(1);

    /// <summary>Older trash gives way before the disk reaches an eviction threshold. Null if none does.</summary>
    public TimeSpan? MinTrashTime { get; init; }

    /// <summary>Purges the trash beyond <see cref="MinTrashTime"/>, oldest first, while space is needed.</summary>
    public void MakeRoom(Func<bool> isNeeded) => Evict(isNeeded, IsExpendable);

    /// <summary>Trash that is dated in the future restarts its retention.</summary>
    public void RepairDates()
    {
        var now = clock.GetUtcNow();
        if ((clock as JournaledTime)?.Journal.SteadyFor < (trashTime < RepairDelay ? trashTime : RepairDelay))
            return;
        lock (_lock)
            directories.Trash.Redate(time => StoredTimes.IsFuture(time, now), now);
    }

    bool IsExpendable(HeldVolume volume) => MinTrashTime is { } age && IsOlder(volume, age);

    bool IsOlder(HeldVolume volume, TimeSpan age) => volume.TrashedAt is { } time && clock.HasElapsed(time, age);

    // The date is by this node's clock, so only its journal can confirm the age.
    HeldVolume WithExpiry(HeldVolume trashed) =>
        clock is JournaledTime ? trashed with { Expired = IsOlder(trashed, trashTime) } : trashed;

    List<HeldVolume> Truncate(IReadOnlyList<HeldVolume> volumes) =>
        [
            .. volumes
                .Where(each => IsOlder(each, trashTime))
                .OrderBy(each => each.TrashedAt)
                .Take(ExpiredBatch)
                .UnionBy(volumes, each => each.Name)
                .Take(volumes.Count * 9 / 10),
        ];

    void PruneTombstones()
    {
        if (!Directory.Exists(_directory))
            return;
        var held = directories.All().Concat(directories.Trash.All().Select(each => each.Name)).ToHashSet();
        var surplus = new DirectoryInfo(_directory)
            .GetFiles("*.json")
            .Where(file => !held.Contains(Path.GetFileNameWithoutExtension(file.Name)))
            .OrderByDescending(file => file.LastWriteTimeUtc)
            .Skip(MaxTombstones);
        foreach (var file in surplus)
            file.Delete();
    }
}
