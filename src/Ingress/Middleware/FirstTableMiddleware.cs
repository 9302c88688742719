using Microsoft.AspNetCore.Http;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress.Middleware;

/// <summary>
/// Answers with 503 until an ingress has its first table: that a site is not there can't be said before, and who hears 404 may believe it for long, as caches and search engines do.
/// </summary>
sealed class FirstTableMiddleware(RequestDelegate next, RouteConfigProvider routes)
{
    public Task InvokeAsync(HttpContext context)
    {
        if (routes.HasTable) return next(context);
        context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        context.Response.Headers.RetryAfter = "1";
        return Task.CompletedTask;
    }
}
