using Orchestrator.Model.Nodes;

namespace Orchestrator.Reconcile.Nodes;

/// <summary>
/// When a node was last heard of, as the leader remembers it beyond the end of the node's session. A session that is lost with a server begins anew with a whole lease,
/// since a living node could not renew it meanwhile. The node on that very server needs no such favour, and its pods would wait for both times.
/// </summary>
/// <param name="At">By a monotonic clock.</param>
/// <param name="IsFinal">The session that told of it has stopped answering.</param>
public sealed record LastSign(TimeSpan At, bool IsFinal = false)
{
    static readonly TimeSpan BetweenBeats = ClusterTiming.NodeHeartbeat;

    /// <summary>What is known after one more look; null while no session has ever told of the node.</summary>
    /// <param name="seen">Null when the session did not answer.</param>
    /// <param name="asked">When the look began.</param>
    /// <param name="now">When it ended.</param>
    public static LastSign? After(LastSign? known, LeaseObservation? seen, TimeSpan asked, TimeSpan now)
    {
        if (seen is { Epoch: > 0 }) return new LastSign(now - seen.Silent);
        if (known is not { IsFinal: false }) return known;

        // A beat that was due may have come between the last look and the end of the session; one that was long overdue has not.
        return new LastSign(asked - known.At < BetweenBeats * 1.5 ? asked : known.At, IsFinal: true);
    }

    /// <summary>Whether the lease would be over had the session lived on, and the new one has not heard of the node either.</summary>
    public bool IsOverdue(LeaseObservation? seen, TimeSpan lease, TimeSpan now) => seen is { Epoch: 0 } && now - At > lease;
}
