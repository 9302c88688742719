using Microsoft.Extensions.DependencyInjection;
using Orchestrator.Ingress.Feed;
using Orchestrator.Ingress.Outcomes;
using Orchestrator.Ingress.Routing;
using Orchestrator.Ingress.Tls;

namespace Orchestrator.Ingress;

/// <summary>Puts an ingress into a host.</summary>
public static class IngressHosting
{
    public static IServiceCollection AddIngress(this IServiceCollection services, IngressOptions options) => services
        .AddSingleton(options)
        .AddSingleton<RouteConfigProvider>()
        .AddSingleton<Sites>()
        .AddSingleton<Challenges>()
        .AddSingleton<TableFile>()
        .AddSingleton<RequestCounts>()
        .AddSingleton<AwaitedPods>()
        .AddSingleton<Reports>()
        .AddHostedService<RouteFeed>()
        .AddHostedService<IngressSelfTests>()
        .AddHostedService<ProxyHost>();

    /// <summary>The metrics of the routes, in Prometheus' text format or OpenMetrics.</summary>
    public static string ScrapeRoutes(this IServiceProvider services, bool openMetrics) => services.GetRequiredService<RouteConfigProvider>().Metrics.Scrape(openMetrics);
}
