using Microsoft.AspNetCore.Http;

namespace Orchestrator.Ingress.Middleware;

/// <summary>Sets the further request headers that applications get from ingress-nginx.</summary>
sealed class NginxHeadersMiddleware(RequestDelegate next)
{
    public Task InvokeAsync(HttpContext context)
    {
        var (request, headers) = (context.Request, context.Request.Headers);
        headers["X-Forwarded-Port"] = $"{request.Host.Port ?? (request.IsHttps ? 443 : 80)}";
        headers.Remove("X_Scheme");
        headers["X-Scheme"] = request.Scheme;
        if (headers["X-Request-ID"] is not [{ Length: > 0 }])
            headers["X-Request-ID"] = Random.Shared.GetHexString(32, lowercase: true);
        return next(context);
    }
}
