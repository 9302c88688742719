using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.ServerCore;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>This server's <see cref="LeaseTable"/>, on a clock that stands while the process does.</summary>
sealed class NodeLeases(ClusterStore store, ControlPlaneOptions options, WakingTime time)
{
    readonly Lock _lock = new();
    readonly LeaseTable _table = new(options.ServerName, options.Timing);
    TimeSpan? _openedAt;

    /// <summary>For how long agents have been able to open sessions here.</summary>
    public TimeSpan Uptime
    {
        get
        {
            lock (_lock)
                return time.Now - _openedAt ?? TimeSpan.Zero;
        }
    }

    /// <summary>The API listens, and there is a leader.</summary>
    public void Opened()
    {
        lock (_lock)
            _openedAt ??= time.Now;
    }

    public void Renew(NodeSession session)
    {
        lock (_lock)
            _table.Renew(session.Node, session.Epoch, time.Now);
    }

    /// <summary>The leases of this server's streams, without those of sessions that have ended.</summary>
    public IReadOnlyList<LastHeartbeat> Report()
    {
        lock (_lock)
        {
            _table.Prune(EpochOf, store.IsLeader);
            return _table.Report(time.Now);
        }
    }

    public void Receive(string server, IEnumerable<LastHeartbeat> report)
    {
        lock (_lock)
            _table.Receive(server, report, time.Now);
    }

    /// <summary>Counts the lease of the previous leader's node from their last Raft contact, unless it is reported.</summary>
    public void Inherit(string node, TimeSpan silent)
    {
        lock (_lock)
        {
            if (EpochOf(node) is { } epoch)
                _table.Expect(node, epoch, time.Now - silent);
        }
    }

    /// <returns>Null when nothing can be concluded: only the leader hears of all nodes.</returns>
    public LeaseObservation? Observe(string node)
    {
        lock (_lock)
        {
            if (!store.IsLeader)
                return null;
            if (EpochOf(node) is not { } epoch)
                return new(Epoch: 0, Expired: true);
            return Uptime >= ClusterTiming.StartGrace || _table.IsReported(node, epoch)
                ? _table.Observe(node, epoch, time.Now)
                : null;
        }
    }

    long? EpochOf(string node) => store.Current.Find<Node>(Node.KindName, "", node)?.Status.SessionEpoch;
}
