using Orchestrator.Model.Nodes;

namespace Orchestrator.Reconcile.Nodes;

/// <summary>
/// Since when the leader knows that the log has a node as silent, after which no server answers its beats. The fence is counted from this and not from the node's lease:
/// a server may have acknowledged a heartbeat that it has not reported.
/// </summary>
/// <param name="Since">By a monotonic clock.</param>
public sealed record Revocation(TimeSpan Since)
{
    /// <summary>What is known after one more look at the node; null while its beats may be answered.</summary>
    /// <param name="now">Not before the node was read.</param>
    public static Revocation? After(Revocation? known, Node node, TimeSpan now) => NodeHealth.IsSilent(node) ? known ?? new Revocation(now) : null;

    /// <summary>For how long the last lease that any server may have given has been over; zero while it may last.</summary>
    /// <param name="lease">What a server gives for a beat.</param>
    /// <param name="unaware">For how long a server may go on without knowing what the log says.</param>
    public TimeSpan Over(TimeSpan lease, TimeSpan unaware, TimeSpan now) => now - Since - unaware - lease is { Ticks: > 0 } over ? over : TimeSpan.Zero;
}
