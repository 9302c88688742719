using Microsoft.AspNetCore.Http;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress.Middleware.Access;

/// <summary>Checks who is at the other end, by address and client certificate, before a route does anything.</summary>
sealed class ConnectionPolicyMiddleware(RequestDelegate next)
{
    public Task InvokeAsync(HttpContext context)
    {
        var entry = context.Entry();
        if (entry.Route.Access is not { } access)
            return next(context);
        var isOneOfSeveral = access is { SatisfyAny: true } and not { Basic: null, External: null };
        if (!isOneOfSeveral && access.Sources?.Admit(context.Connection.RemoteIpAddress) == false)
            return context.Respond(StatusCodes.Status403Forbidden);
        // The redirect to HTTPS comes before any certificate can.
        return
            access.Certificates is not { } certificates
            || entry.Route is { Door: Contracts.Door.Plain, Redirect.Scheme: "https" }
            || ClientCertificateCheck.Passes(context, certificates, entry.Patterns)
            ? next(context)
            : Task.CompletedTask;
    }
}
