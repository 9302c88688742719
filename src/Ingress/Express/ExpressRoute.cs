using Yarp.ReverseProxy.Configuration;
using Yarp.ReverseProxy.LoadBalancing;

namespace Orchestrator.Ingress.Express;

/// <summary>What has to be known of a route to send ordinary requests by it.</summary>
sealed class ExpressRoute(RouteConfig route, ClusterConfig? backend, RequestCounts.Count count)
{
    /// <summary>What a route's metadata say only where it decides on more, or asks for more.</summary>
    static readonly string[] Rules = [RouteConfigs.MethodKey, RouteConfigs.ConcurrencyKey, RouteConfigs.MissingKey, Redirects.Key, BlockedPaths.Key];

    readonly string _path = route.Metadata![RouteConfigs.PathKey]; // every route made has it
    readonly bool _isExact = route.Metadata[RouteConfigs.ExactKey] == bool.TrueString;
    readonly string? _blocked = route.Metadata.GetValueOrDefault(BlockedPaths.Key);

    public int Order { get; } = route.Order ?? 0;

    /// <summary>Empty for every host.</summary>
    public string Host { get; } = route.Match.Hosts is [var host, ..] ? host : "";

    public string Backend { get; } = route.ClusterId ?? "";

    /// <summary>What the framework calls it in metrics.</summary>
    public string Pattern { get; } = route.Match.Path ?? "";

    /// <summary>The requests of its Ingress.</summary>
    public RequestCounts.Count Count => count;

    /// <summary>Its host may stand for several.</summary>
    public bool IsForMany => Host.Length == 0 || Host.StartsWith("*.", StringComparison.Ordinal);

    /// <summary>True when it takes requests that come in without TLS.</summary>
    public bool IsOpen { get; } = RouteRules.TakesDoor(route, tls: false);

    /// <summary>True when nothing but host and path decides on it, it changes nothing and asks for nothing, and so does its backend.</summary>
    public bool IsOrdinary { get; } =
        route is { Timeout: null, Match: { Headers: null or { Count: 0 }, QueryParameters: null or { Count: 0 } } } && OnTheWay.IsNothing(route.Transforms)
        && route.Metadata[RouteConfigs.RateKey] == "0" && !Rules.Any(route.Metadata.ContainsKey)
        && backend is { SessionAffinity: null } && backend.LoadBalancingPolicy == LoadBalancingPolicies.PowerOfTwoChoices && ReferenceEquals(backend.HttpRequest, RouteConfigs.Forwarding);

    public bool TakesHost(ReadOnlySpan<char> host) => Host.Length == 0 || RouteRules.TakesHost(Host, host, route.Metadata!.ContainsKey(RouteConfigs.AnyLabelsKey));

    public bool TakesPath(ReadOnlySpan<char> path) => RouteRules.TakesPath(_path, _isExact, _blocked, path);
}
