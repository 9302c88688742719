using Microsoft.AspNetCore.Http;
using Orchestrator.Ingress.Routing;
using Orchestrator.Ingress.Tls;

namespace Orchestrator.Ingress.Middleware;

/// <summary>
/// Refuses a request over TLS for a host that its connection is not for: whoever came in for one site does not reach another one by the Host header. A connection is for the name that it came in for, whatever
/// certificate that has by now; for all that have the same Secret; and for all names in the certificate that it was shown, since browsers take one connection for them.
/// Sources: RFC 9110, section 15.5.20; RFC 9113, section 9.1.1.
/// </summary>
sealed class MisdirectedRequestMiddleware(RequestDelegate next, Sites sites)
{
    public Task InvokeAsync(HttpContext context)
    {
        if (!context.Request.IsHttps || ProxiedRequests.IsProxied(context) || context.Features.Get<Arrival>() is { } arrival && IsFor(arrival, context.Request)) return next(context); // the connection's, which its requests see in all versions of HTTP
        context.Response.StatusCode = StatusCodes.Status421MisdirectedRequest;
        return Task.CompletedTask;
    }

    bool IsFor(Arrival arrival, HttpRequest request) =>
        HostNames.Of(request).Equals(arrival.Host, StringComparison.OrdinalIgnoreCase) || sites.For(HostNames.Of(request))?.Id == arrival.Site.Id || arrival.Site.IsFor(HostNames.Sent(request));
}
