using System.Collections.Concurrent;

namespace Orchestrator.Ingress;

/// <summary>
/// The memory that clients may make the ingress hold: half for connections, half for requests in flight. The share of a
/// route or a client is a multiple of what is free, so however many of them stall, the next one finds room.
/// </summary>
sealed class IngressBudget(long bytes)
{
    /// <summary>Kestrel's and YARP's buffers for one request, and the connection to its pod.</summary>
    public const int RequestBytes = 64 << 10;

    /// <summary>An idle connection with its TLS state.</summary>
    const int ConnectionBytes = 32 << 10;

    /// <summary>So a route alone gets three quarters.</summary>
    const int RouteShare = 3;

    readonly long _forRequests = bytes / 2;
    readonly ConcurrentDictionary<string, long> _clients = new(StringComparer.Ordinal);
    long _used;

    /// <summary>An eighth of the memory of the machine, or of the cgroup.</summary>
    public static long DefaultBytes => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8;

    public int MaxConnections { get; } = int.CreateSaturating(bytes / 2 / ConnectionBytes);

    /// <summary>Below that no client can matter, and a request is spared the lookup of its own.</summary>
    public bool CountsClients => Volatile.Read(ref _used) > _forRequests / 4;

    /// <param name="route">What the request's route holds.</param>
    /// <param name="client">Null unless <see cref="CountsClients"/>.</param>
    /// <returns>False if nothing was taken.</returns>
    public bool TryTake(ref long route, string? client, int cost)
    {
        var (free, ofRoute, ofClient) = Add(ref route, client, cost);
        if (ofRoute <= RouteShare * free && ofClient <= free)
            return true;
        Release(ref route, client, cost);
        return false;
    }

    public void Release(ref long route, string? client, int cost)
    {
        if (Add(ref route, client, -cost).OfClient == 0 && client is not null)
            _clients.TryRemove(KeyValuePair.Create(client, 0L)); // unless another request has come meanwhile
    }

    (long Free, long OfRoute, long OfClient) Add(ref long route, string? client, long cost) =>
        (
            _forRequests - Interlocked.Add(ref _used, cost),
            Interlocked.Add(ref route, cost),
            client is null
                ? 0
                : _clients.AddOrUpdate(client, static (_, more) => more, static (_, held, more) => held + more, cost)
        );
}
