using Microsoft.AspNetCore.Http;
using Orchestrator.Contracts;
using Orchestrator.Ingress.Listeners;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress.Middleware.Access;

/// <summary>Basic and external authentication, in nginx's order and with its <c>satisfy</c>.</summary>
sealed class AuthenticationMiddleware(RequestDelegate next, BasicAuthenticator basic, ExternalAuthenticator external)
{
    public Task InvokeAsync(HttpContext context) =>
        context.Entry().Route.Access is { } access and not { Basic: null, External: null }
            ? CheckAsync(context, access)
            : next(context);

    async Task CheckAsync(HttpContext context, AccessPolicy access)
    {
        await InlineCompletions.YieldAsync();
        // Before anything can let the request in: backends trust these.
        ExternalAuthenticator.RemoveResponseHeaders(context.Request, access.External);
        var sent = context.Request.Headers.Authorization;
        if (!(access.SatisfyAny ? await AnyAsync(context, access) : await AllAsync(context, access)))
            return;
        // The password is the ingress's. What the authentication service put in its place is for the pod.
        if (access.Basic is not null && context.Request.Headers.Authorization == sent)
            context.Request.Headers.Remove("Authorization");
        await next(context);
    }

    async Task<bool> AllAsync(HttpContext context, AccessPolicy access) =>
        (access.Basic is null || await basic.PassesAsync(context, access.Basic))
        && (access.External is null || await external.PassesAsync(context, access.External));

    async Task<bool> AnyAsync(HttpContext context, AccessPolicy access)
    {
        // Only an allow list lets a client in; not being on a deny list does not.
        if (
            (access.Sources is { Allow.Count: > 0 } sources && sources.Admit(context.Connection.RemoteIpAddress))
            || (access.Basic is not null && await basic.PassesAsync(context, access.Basic))
        )
            return true;
        if (access.External is null || !await external.PassesAsync(context, access.External))
            return false;
        context.Response.StatusCode = StatusCodes.Status200OK;
        context.Response.Headers.WWWAuthenticate = default;
        return true;
    }
}
