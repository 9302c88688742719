using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Orchestrator.Contracts;
using Orchestrator.Ingress.Middleware;
using Orchestrator.Ingress.Middleware.Access;
using Yarp.ReverseProxy.Model;

namespace Orchestrator.Ingress;

/// <summary>The middleware between a request's route and YARP's forwarder. A route's chain has only the steps that it uses.</summary>
/// <param name="forwarder">The end of every chain.</param>
sealed class RouteSteps(IApplicationBuilder app, RequestDelegate forwarder)
{
    /// <summary>In order. A step is created for each chain, so what routes share belongs in a service.</summary>
    static readonly Step[] All =
    [
        new(Always, chain => chain.UseMiddleware<BudgetMiddleware>()),
        new(route => route.Access is not null, chain => chain.UseMiddleware<ConnectionPolicyMiddleware>()),
        new(RateLimitMiddleware.IsUsedBy, chain => chain.UseMiddleware<RateLimitMiddleware>()),
        new(RedirectMiddleware.IsUsedBy, chain => chain.UseMiddleware<RedirectMiddleware>()),
        new(route => route.Cors is not null, chain => chain.UseMiddleware<CorsMiddleware>()),
        new(
            route => Routing.RouteConfigs.TimeoutOf(route) is not null,
            chain => chain.UseMiddleware<TimeoutMiddleware>()
        ),
        new(route => route.NginxHeaders, chain => chain.UseMiddleware<NginxHeadersMiddleware>()),
        new(route => route.Access is not null, chain => chain.UseMiddleware<AuthenticationMiddleware>()),
        new(route => route.BodyLimit > 0, chain => chain.UseMiddleware<BodyLimitMiddleware>()),
        new(Always, chain => chain.UseMiddleware<ConcurrencyMiddleware>()),
        new(route => route.Missing > 0, chain => chain.Use(MissingServices.Use)),
        new(BackendChoiceMiddleware.IsUsedBy, chain => chain.UseMiddleware<BackendChoiceMiddleware>()),
        new(Always, chain => chain.UseMiddleware<WakeMiddleware>()),
        new(route => route.RewriteTarget.Length > 0, chain => chain.UseMiddleware<RewriteMiddleware>()),
        new(route => route.Mirrors.Count > 0, chain => chain.UseMiddleware<MirrorMiddleware>()),
        new(route => route.Compress, chain => chain.UseResponseCompression()),
        new(Always, chain => chain.UseMiddleware<RetryMiddleware>()),
        // These depend on the backend, which a request can change.
        new(Always, chain => chain.UseSessionAffinity().UseLoadBalancing().UsePassiveHealthChecks()),
        new(Always, chain => chain.Use(ForwardingErrors.Use)),
    ];

    /// <summary>By the steps that they have, a bit for each.</summary>
    readonly ConcurrentDictionary<int, RequestDelegate> _chains = new();

    public RequestDelegate For(Route route) =>
        _chains.GetOrAdd(All.Select((step, index) => step.IsUsedBy(route) ? 1 << index : 0).Sum(), Build);

    static bool Always(Route route) => true;

    RequestDelegate Build(int steps)
    {
        var chain = new ReverseProxyApplicationBuilder(app.New());
        foreach (var step in All.Where((_, index) => (steps & (1 << index)) != 0))
            step.Add(chain);
        chain.Run(forwarder);
        return chain.Build();
    }

    sealed record Step(Func<Route, bool> IsUsedBy, Action<IReverseProxyApplicationBuilder> Add);
}
