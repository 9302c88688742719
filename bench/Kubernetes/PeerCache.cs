using System.Globalization;

namespace Orchestrator.Bench;

/// <summary>With an old etcd, kube-apiserver silently bypasses its watch cache, which would flatter us.</summary>
static class PeerCache
{
    /// <summary>Fails unless the cache serves that many consistent lists of pods during the measurement.</summary>
    public static async Task<Row> VerifyAsync(Machine peer, int lists, Func<Task<Row>> measure)
    {
        var before = await CountAsync(peer);
        var row = await measure();
        var after = await CountAsync(peer);
        var (cached, stored) = (after.Cached - before.Cached, after.Stored - before.Stored);
        var detail = $"{cached} consistent lists from the watch cache, {stored} pods read from etcd";
        return cached >= lists
            ? row with
            {
                Detail = $"{row.Detail}; {detail}",
            }
            : throw new InvalidOperationException(
                $"kube-apiserver bypassed its cache for some of {lists} lists: {detail}"
            );
    }

    static async Task<(double Cached, double Stored)> CountAsync(Machine peer)
    {
        var lines = (await peer.Api.Http.GetStringAsync("/metrics")).Split('\n');
        return (
            Sum("apiserver_watch_cache_consistent_read_total{", "pods\"", "fallback=\"false\"", "success=\"true\""),
            Sum("apiserver_storage_list_fetched_objects_total{", "pods\"")
        );

        double Sum(params string[] parts) =>
            lines
                .Where(line => parts.All(part => line.Contains(part, StringComparison.Ordinal)))
                .Sum(line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
    }
}
