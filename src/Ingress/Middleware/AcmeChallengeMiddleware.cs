using Microsoft.AspNetCore.Http;
using Orchestrator.Ingress.Feed;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress.Middleware;

/// <summary>Shows an authority that a host is served here, before it gives a certificate for it: whatever the routes say of that path. Source: RFC 8555, section 8.3.</summary>
sealed class AcmeChallengeMiddleware(RequestDelegate next, Challenges challenges)
{
    const string Prefix = "/.well-known/acme-challenge/";

    public Task InvokeAsync(HttpContext context)
    {
        var path = context.Request.Path.Value ?? "";
        if (!path.StartsWith(Prefix, StringComparison.Ordinal) || challenges.AnswerTo(HostNames.Sent(context.Request), path[Prefix.Length..]) is not { } answer) return next(context);
        context.Response.ContentType = "application/octet-stream";
        return context.Response.WriteAsync(answer);
    }
}
