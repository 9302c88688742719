using Microsoft.AspNetCore.Http;
using Orchestrator.Contracts;
using Orchestrator.Ingress.Routing;
using Yarp.ReverseProxy;
using Yarp.ReverseProxy.Model;
using Yarp.ReverseProxy.SessionAffinity;

namespace Orchestrator.Ingress.Middleware;

/// <summary>Sends a request to the route's canary, or to its fallback while the backend has no pods.</summary>
sealed class BackendChoiceMiddleware(
    RequestDelegate next,
    IProxyStateLookup backends,
    IEnumerable<ISessionAffinityPolicy> affinities
)
{
    readonly ISessionAffinityPolicy _affinity = affinities.Single(policy =>
        policy.Name == SessionAffinityConstants.Policies.HashCookie
    );

    public static bool IsUsedBy(Route route) => route is not { Canary: null, FallbackBackend: "" };

    public Task InvokeAsync(HttpContext context)
    {
        var route = context.Entry().Route;
        if (route.Canary is { } rule && WithPods(rule.Backend) is { } canary && IsForCanary(context, rule, canary))
            context.ReassignProxyRequest(canary);
        else if (
            route.FallbackBackend.Length > 0
            && context.GetReverseProxyFeature().AvailableDestinations.Count == 0
            && WithPods(route.FallbackBackend) is { } fallback
        )
            context.ReassignProxyRequest(fallback);
        return next(context);
    }

    static bool? Says(string? value) =>
        value switch
        {
            "always" => true,
            "never" => false,
            _ => null,
        };

    static bool? ByHeader(HttpContext context, CanaryRule rule)
    {
        if (rule.Header.Length == 0 || context.Request.Headers[rule.Header] is not [{ } value, ..])
            return null;
        if (rule.HeaderValue.Length > 0)
            return value == rule.HeaderValue ? true : null;
        if (rule.HeaderPattern.Length > 0)
            return context.Entry().Patterns.Get(rule.HeaderPattern, ignoreCase: false)?.IsMatch(value) == true
                ? true
                : null;
        return Says(value);
    }

    ClusterState? WithPods(string id) =>
        backends.TryGetCluster(id, out var backend) && backend.DestinationsState.AvailableDestinations.Count > 0
            ? backend
            : null;

    bool IsForCanary(HttpContext context, CanaryRule rule, ClusterState canary) =>
        ByHeader(context, rule)
        ?? (rule.Cookie.Length > 0 ? Says(context.Request.Cookies[rule.Cookie]) : null)
        ?? (
            IsBoundTo(context, canary)
            || (!IsBoundTo(context, context.GetRouteModel().Cluster) && Random.Shared.NextDouble() < rule.Weight)
        );

    /// <summary>Whether the client's affinity cookie names one of its pods.</summary>
    bool IsBoundTo(HttpContext context, ClusterState? backend) =>
        backend?.Model.Config.SessionAffinity is { Enabled: true } config
        && _affinity
            .FindAffinitizedDestinations(context, backend, config, backend.DestinationsState.AvailableDestinations)
            .Status == AffinityStatus.OK;
}
