using System.Text;
using Microsoft.AspNetCore.Http;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Prometheus;

/// <summary>The whole cluster's metrics, from any server. It has a path of its own, so that RBAC grants it by itself.</summary>
sealed class PrometheusEndpoint(ClusterStore store, IClusterMetrics metrics)
{
    public const string Path = "/metrics/cluster";

    public async Task ServeAsync(HttpContext http)
    {
        // The local copy: monitoring matters most while there is no quorum.
        var usage = await metrics.GatherAsync(http.RequestAborted);
        MetricSource source = new(store.Current, usage);
        http.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
        StringBuilder text = new();
        foreach (var family in MetricFamily.All)
        {
            family.Write(text.Clear(), source);
            await http.Response.WriteAsync(text.ToString(), http.RequestAborted);
        }
    }
}
