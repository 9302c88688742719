using Microsoft.AspNetCore.Http;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress.Middleware;

/// <summary>
/// Rejects a body whose declared length exceeds the route's limit, before a pod is contacted. YARP limits bodies of
/// unknown length while it copies them.
/// </summary>
sealed class BodyLimitMiddleware(RequestDelegate next)
{
    public Task InvokeAsync(HttpContext context)
    {
        if (!(context.Request.ContentLength > context.GetReverseProxyFeature().Route.Config.MaxRequestBodySize))
            return next(context);
        if (HttpProtocol.IsHttp11(context.Request.Protocol))
            context.Response.Headers.Connection = "close"; // instead of draining the body
        return context.Respond(StatusCodes.Status413PayloadTooLarge);
    }
}
