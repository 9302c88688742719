namespace Orchestrator.Reconcile.Volumes.Replication;

/// <summary>What the leader has seen of one <see cref="StandbySet"/>. It is never stored.</summary>
public sealed record StandbyHealth
{
    /// <summary>Its node has created it.</summary>
    public bool IsAllocated { get; init; }

    /// <summary>It has every write that completed before this time; null if it has no data, or was not reached.</summary>
    public DateTimeOffset? DataTime { get; init; }

    /// <summary>For how long its own node has failed every attempt.</summary>
    public TimeSpan FailingFor { get; init; }

    /// <summary>A promotion made it writable and then failed. It rejects every stream.</summary>
    public bool IsWritable { get; init; }
}

/// <summary>What decisions about standbys need beside the state.</summary>
/// <param name="Away">For how long this leader has seen a node silent, by a monotonic clock.</param>
public sealed record ReplicationFacts(
    DateTimeOffset Now,
    Func<string, TimeSpan> Away,
    Func<StandbySet, StandbyHealth> Health,
    Func<string> NewUid
);
