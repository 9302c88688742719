using System.Collections.Concurrent;
using System.Net;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress.Forwarding.FastPath;

/// <summary>The kept connections to all pods. An address is forgotten after its last connection.</summary>
sealed class PodConnections : IDisposable
{
    static readonly TimeSpan BetweenSweeps = TimeSpan.FromSeconds(5);

    readonly ConcurrentDictionary<string, PodPool?> _pools = new(StringComparer.Ordinal);
    readonly PodSockets _sockets;
    readonly TimeProvider _time;
    readonly ITimer _sweeps;

    public PodConnections(PodSockets sockets, TimeProvider time)
    {
        (_sockets, _time) = (sockets, time);
        _sweeps = time.CreateTimer(_ => Sweep(), null, BetweenSweeps, BetweenSweeps);
    }

    public int Count => _pools.Count;

    /// <param name="destination">http://ADDRESS:PORT/</param>
    /// <returns>null for a destination that is no address.</returns>
    public PodPool? Of(string destination) => _pools.TryGetValue(destination, out var pool) ? pool : _pools.GetOrAdd(destination, Make);

    public void Dispose()
    {
        _sweeps.Dispose();
        foreach (var pool in _pools.Values) pool?.Clear();
    }

    PodPool? Make(string destination)
    {
        const string Before = "http://";
        return destination.StartsWith(Before, StringComparison.Ordinal) && IPEndPoint.TryParse(destination.AsSpan(Before.Length).TrimEnd('/'), out var address) && address.Port > 0
            ? new PodPool(address, _sockets, _time)
            : null;
    }

    void Sweep()
    {
        foreach (var each in _pools)
        {
            each.Value?.Sweep(RouteConfigs.IdleTimeout);
            if (each.Value?.TryRetire() != false) _pools.TryRemove(each);
        }
    }
}
