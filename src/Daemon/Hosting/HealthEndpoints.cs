using Orchestrator.Daemon.Edge;
using Orchestrator.Store;

namespace Orchestrator.Daemon.Hosting;

/// <summary>What other programs ask to learn whether this one lives and can serve.</summary>
static class HealthEndpoints
{
    public static void MapHealth(this WebApplication app, ServerSettings settings, EdgeSupervisor edge)
    {
        var host = $"*:{settings.Ports.Http}";
        app.MapGet("/healthz", () => "ok").RequireHost(host);
        app.MapGet("/livez", () => "ok").RequireHost(host);
        app.MapGet("/readyz", (IServiceProvider services) =>
        {
            if (!edge.IsReady) return Results.Text("the edge process (ingress and DNS) is not running; see the log\n", statusCode: StatusCodes.Status503ServiceUnavailable);
            var store = services.GetService<ClusterStore>();
            return store is not null && store.Leader is null
                ? Results.Text("no leader is known here\n", statusCode: StatusCodes.Status503ServiceUnavailable)
                : Results.Text("ok\n");
        }).RequireHost(host);
        app.MapPrometheusMetrics(settings).RequireHost(host);
    }
}
