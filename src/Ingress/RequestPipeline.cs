using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Orchestrator.Ingress.Listeners;
using Orchestrator.Ingress.Middleware;
using Orchestrator.Ingress.Outcomes;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress;

/// <summary>What happens to every request, in order. The <see cref="RouteSteps"/> of its route follow.</summary>
static class RequestPipeline
{
    public static void Build(WebApplication app, IngressOptions options, AccessLog? accessLog, bool hasHttp3)
    {
        app.Use(RequestLineReader.TrackRequests);
        app.Use(next => DrainingConnections.Use(next, options.Draining));
        if (options.IsMoving is { } isMoving)
            app.Use(next => DrainingConnections.Use(next, isMoving));
        app.Use(app.Services.GetRequiredService<HandshakeOutcomes>().Use);
        ProxiedRequests.Use(app, options.ProxyHeadersFrom);
        app.Use(Peers.Unmap);
        app.Use(InlineCompletions.InShortTurns);
        if (hasHttp3)
            app.Use(Http3Resets.Use);
        app.UseMiddleware<UnreadBodyMiddleware>();
        if (accessLog is not null)
            app.Use(accessLog.Use);
        app.UseMiddleware<FramingMiddleware>();
        app.Use(NoTrace.Use);
        app.UseMiddleware<AcmeChallengeMiddleware>();
        app.UseMiddleware<FirstTableMiddleware>();
        app.UseMiddleware<HealthMiddleware>();
        app.UseMiddleware<MisdirectedRequestMiddleware>();
        app.UseMiddleware<ForwardedHeaderFilter>();

        app.UseMiddleware<RoutingMiddleware>();
        app.UseMiddleware<RouteMetricsMiddleware>();
        app.UseWhen(context => context.Entry().HasTimeout, branch => branch.UseRequestTimeouts());
        app.Run(context => context.Entry().Endpoint!.RequestDelegate!(context)); // a route without one was rejected above

        app.UseRouting(); // never reached, but would otherwise be put first
        app.MapReverseProxy(proxy =>
            proxy.Use(forwarder =>
            {
                RouteSteps steps = new(proxy, forwarder);
                return context => (context.Entry().Steps ??= steps.For(context.Entry().Route))(context);
            })
        );
    }
}
