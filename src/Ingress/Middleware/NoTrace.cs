using Microsoft.AspNetCore.Http;

namespace Orchestrator.Ingress.Middleware;

/// <summary>
/// Refuses TRACE, by which a pod would show what the ingress and proxies before it have put into a request. Which methods there are instead only the pod knows, so that none are named.
/// Source: RFC 9110, section 9.3.8.
/// </summary>
static class NoTrace
{
    /// <summary>For requests.</summary>
    public static RequestDelegate Use(RequestDelegate next) => context =>
    {
        if (!HttpMethods.IsTrace(context.Request.Method)) return next(context);
        context.Response.StatusCode = StatusCodes.Status405MethodNotAllowed;
        return Task.CompletedTask;
    };
}
