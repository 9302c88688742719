using Orchestrator.Model.Nodes;

namespace Orchestrator.ControlPlane.Nodes.Silo;

/// <summary>The leases of a cluster's only server, which needs no silo to share them.</summary>
sealed class LocalLeases(TimeSpan length, TimeProvider clock) : IDisposable
{
    /// <summary>For agents to reconnect to a server that has just started, and is slow at its first requests.</summary>
    internal static readonly TimeSpan StartGrace = ClusterTiming.StartGrace;

    /// <summary>Only the lease of a deleted node is unused for so long.</summary>
    static readonly TimeSpan Retention = TimeSpan.FromHours(1);

    readonly Lock _lock = new();
    readonly WakingTime _time = new(clock);
    readonly Dictionary<string, (LeaseState Lease, TimeSpan Used)> _leases = [];

    public void Open(string node, long epoch, string holder)
    {
        lock (_lock)
            Of(node).Open(epoch, holder);
    }

    /// <inheritdoc cref="LeaseState.Renew"/>
    public bool Renew(string node, long epoch, string holder)
    {
        lock (_lock)
            return Of(node).Renew(epoch, holder);
    }

    /// <summary>Null while nothing can be concluded.</summary>
    public SessionLease? Observe(string node)
    {
        lock (_lock)
            return _leases.ContainsKey(node) || _time.Now >= StartGrace ? Of(node).Observe() : null;
    }

    public Dictionary<string, SessionLease> All()
    {
        lock (_lock)
            return _leases.ToDictionary(each => each.Key, each => each.Value.Lease.Observe());
    }

    public void Dispose() => _time.Dispose();

    LeaseState Of(string node)
    {
        var now = _time.Now;
        if (!_leases.TryGetValue(node, out var entry))
        {
            foreach (var (name, other) in _leases)
            {
                if (now - other.Used > Retention)
                    _leases.Remove(name);
            }

            entry.Lease = new(length, _time);
        }

        _leases[node] = (entry.Lease, now);
        return entry.Lease;
    }
}
