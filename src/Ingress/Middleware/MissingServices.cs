using Microsoft.AspNetCore.Http;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress.Middleware;

/// <summary>
/// Answers with 500 the part of a route's requests that is for services that are not there, so that their weight is not put on the others. Who was given a pod of another one stays with it.
/// Source: Gateway API, HTTPRouteRule.backendRefs.
/// </summary>
static class MissingServices
{
    /// <summary>For requests that have a route.</summary>
    public static RequestDelegate Use(RequestDelegate next) => context =>
    {
        if (context.GetReverseProxyFeature().Cluster.Config.SessionAffinity is { AffinityKeyName: var cookie } && context.Request.Cookies.ContainsKey(cookie)) return next(context);
        if (Random.Shared.NextDouble() >= context.Entry().Route.Missing) return next(context);
        var isGrpc = context.Request.ContentType?.StartsWith("application/grpc", StringComparison.Ordinal) == true;
        context.Response.StatusCode = isGrpc // its clients read 503 as UNAVAILABLE, which GRPCRoute asks for
            ? StatusCodes.Status503ServiceUnavailable
            : StatusCodes.Status500InternalServerError;
        return Task.CompletedTask;
    };
}
