namespace Orchestrator.NodeAgent.Volumes.Backups;

/// <summary>Decides which kind of temporary copy a volume has room for. All values are in bytes.</summary>
/// <param name="Metadata">What a copy of reflinks takes.</param>
/// <param name="NodeFree">Above the eviction threshold.</param>
/// <param name="ReflinkFree">Where the reflinks would be; 0 if the filesystem has none.</param>
sealed record BackupSpace(long Data, long Metadata, long NodeFree, long ReflinkFree)
{
    /// <summary>Half of it must last until the pods are frozen.</summary>
    const long MinHeadroom = 128L << 20;

    /// <summary>Half of it lasts about a second of writes to the page cache.</summary>
    const long AmpleHeadroom = 2L << 30;

    /// <summary>The headroom is at least 5 % of the data.</summary>
    const int HeadroomDivisor = 20;

    /// <summary>Reflinks are avoided once they have wasted a quarter as much as is free.</summary>
    const int WasteDivisor = 4;

    /// <summary>Used in a sized volume, but by no file. btrfs keeps extents that were partly overwritten while shared.</summary>
    public long Waste { get; init; }

    public long ReflinkNeeds => Metadata + Math.Max(MinHeadroom, Data / HeadroomDivisor);

    /// <summary>The free space at which the reflinks are dropped.</summary>
    public long Floor => Headroom / 2;

    /// <summary>Without ample room a full copy is safer for the application, if it fits.</summary>
    public bool PrefersReflinks => ReflinkFree >= ReflinkNeeds && (IsAmple || NodeFree < Data + Metadata);

    /// <summary>How much of the free space a full copy takes.</summary>
    public int CopyPercent => Percent(Data, NodeFree);

    /// <summary>The same for the method that fits best.</summary>
    public int BestPercent => Math.Min(CopyPercent, Percent(ReflinkNeeds, ReflinkFree));

    bool IsAmple => Headroom >= Math.Min(AmpleHeadroom, (2 * Data) + MinHeadroom) && Waste < Headroom / WasteDivisor;

    long Headroom => ReflinkFree - Metadata;

    static int Percent(long needed, long free) => int.CreateSaturating(100.0 * needed / Math.Max(1, free));
}
