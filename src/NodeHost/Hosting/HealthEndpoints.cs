using Orchestrator.NodeHost.Edge;

namespace Orchestrator.NodeHost.Hosting;

/// <summary>What other programs ask to learn whether this one lives and can serve.</summary>
static class HealthEndpoints
{
    public static void MapHealth(this WebApplication app, NodeSettings settings, EdgeSupervisor edge, IServerRole? server, Func<IReadOnlyList<string>> failedLoops)
    {
        // Not in /livez: the watchdog would kill an agent whose other loops still serve.
        app.MapGet("/healthz", () => failedLoops() is [_, ..] failed
            ? Results.Text(string.Concat(failed.Select(loop => $"failed loop: {loop}\n")), statusCode: StatusCodes.Status503ServiceUnavailable)
            : Results.Text("ok")).OnHealthPort(settings);
        app.MapGet("/livez", () => "ok").OnHealthPort(settings);
        app.MapGet("/readyz", () =>
        {
            if (!edge.IsReady) return Results.Text("the edge process (ingress and DNS) is not running; see the log\n", statusCode: StatusCodes.Status503ServiceUnavailable);
            return server is { HasLeader: false }
                ? Results.Text("no leader is elected\n", statusCode: StatusCodes.Status503ServiceUnavailable)
                : Results.Text("ok\n");
        }).OnHealthPort(settings);
        app.MapPrometheusMetrics(settings).OnHealthPort(settings);
    }

    // The client chooses the Host header, so it alone would not keep these off the API port.
    static void OnHealthPort(this IEndpointConventionBuilder endpoints, NodeSettings settings) => endpoints.RequireHost($"*:{settings.Ports.Http}").Add(endpoint =>
    {
        if (endpoint.RequestDelegate is not { } serve) return;
        endpoint.RequestDelegate = http => http.Connection.LocalPort == settings.Ports.Http ? serve(http) : Results.NotFound().ExecuteAsync(http);
    });
}
