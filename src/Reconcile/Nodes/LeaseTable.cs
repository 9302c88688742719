using Orchestrator.Model.Nodes;

namespace Orchestrator.Reconcile.Nodes;

/// <summary>The last heartbeat on a node's stream, as its server reports it to the leader.</summary>
/// <param name="Number">Grows with each heartbeat, so that a report that is late or repeated renews nothing.</param>
public sealed record LastHeartbeat(string Node, long Epoch, long Number, TimeSpan Age);

/// <summary>
/// The failure detector for nodes (docs/design/timing.md): the heartbeats on a server's own streams and, while it
/// leads, those that the other servers report. Times are of one monotonic clock. Not thread-safe.
/// </summary>
public sealed class LeaseTable(string self, ClusterTiming timing)
{
    readonly Dictionary<string, Lease> _leases = [];
    readonly Dictionary<string, TimeSpan> _reportedAt = [];
    long _heartbeats;

    /// <summary>Records a heartbeat on one of this server's streams.</summary>
    public void Renew(string node, long epoch, TimeSpan now) => Put(node, new(epoch, ++_heartbeats, self, now));

    public IReadOnlyList<LastHeartbeat> Report(TimeSpan now) =>
        [
            .. from each in _leases
            where each.Value.Server == self
            select new LastHeartbeat(each.Key, each.Value.Epoch, each.Value.Number, now - each.Value.RenewedAt),
        ];

    public void Receive(string server, IEnumerable<LastHeartbeat> report, TimeSpan now)
    {
        _reportedAt[server] = now;
        foreach (var each in report)
            Put(each.Node, new(each.Epoch, each.Number, server, now - each.Age, each.Age > timing.NodeLease));
    }

    /// <summary>Starts the lease of a session that no server has reported. It does nothing for a known session.</summary>
    public void Expect(string node, long epoch, TimeSpan since) =>
        Put(node, new(epoch, Number: 0, Server: null, since));

    /// <param name="epoch">The node's session in the log. An unknown one gets a whole lease.</param>
    public LeaseObservation Observe(string node, long epoch, TimeSpan now)
    {
        Expect(node, epoch, now);
        var lease = _leases[node];

        // Only a heartbeat brings a node back, and not the silence of its server.
        if (!lease.HasExpired && now > EndOf(node, lease, now))
            _leases[node] = lease = lease with { HasExpired = true };
        return new(lease.Server is null ? 0 : lease.Epoch, lease.HasExpired, Silent: now - lease.RenewedAt);
    }

    public bool IsReported(string node, long epoch) =>
        _leases.GetValueOrDefault(node) is { Server: not null } lease && lease.Epoch >= epoch;

    /// <summary>Forgets ended sessions. A follower also forgets other servers' leases, which nobody renews here.</summary>
    /// <param name="epochOf">A node's session in the log; null for a node that is gone.</param>
    public void Prune(Func<string, long?> epochOf, bool isLeader)
    {
        foreach (var (node, lease) in _leases)
        {
            if (!(epochOf(node) <= lease.Epoch) || (!isLeader && lease.Server != self))
                _leases.Remove(node);
        }

        if (!isLeader)
            _reportedAt.Clear();
    }

    /// <summary>An agent whose server hangs needs time to notice that, unless it is on the same machine.</summary>
    TimeSpan EndOf(string node, Lease lease, TimeSpan now) =>
        lease.Server is { } server
        && server != node
        && _reportedAt.TryGetValue(server, out var reported)
        && now - reported > ClusterTiming.LeaseReportValidity
            ? reported + timing.SessionSilence + timing.NodeLease
            : lease.RenewedAt + timing.NodeLease;

    void Put(string node, Lease lease)
    {
        if (
            !_leases.TryGetValue(node, out var known)
            || (lease.Epoch, lease.Number).CompareTo((known.Epoch, known.Number)) > 0
        )
            _leases[node] = lease;
    }

    /// <param name="Server">The one that holds the stream; null until it has reported that.</param>
    sealed record Lease(long Epoch, long Number, string? Server, TimeSpan RenewedAt, bool HasExpired = false);
}
