using Microsoft.AspNetCore.Http;
using Orchestrator.Contracts;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress.Middleware;

/// <summary>
/// CORS as ingress-nginx does it: every OPTIONS request gets 204 without authentication, and the headers replace the
/// backend's for an allowed origin.
/// </summary>
sealed class CorsMiddleware(RequestDelegate next)
{
    public Task InvokeAsync(HttpContext context)
    {
        if (context.Entry().Route.Cors is not { } cors)
            return next(context);
        context.Response.OnStarting(() =>
        {
            AddHeaders(context, cors);
            return Task.CompletedTask;
        });
        return HttpMethods.IsOptions(context.Request.Method)
            ? context.Respond(StatusCodes.Status204NoContent)
            : next(context);
    }

    static void AddHeaders(HttpContext context, Cors cors)
    {
        var (headers, origin) = (context.Response.Headers, context.Request.Headers.Origin.ToString());
        var isForAll = cors.Origins.Contains("*");
        if (!isForAll)
            headers.Append("Vary", "Origin");
        if (!isForAll && !cors.Origins.Any(allowed => Matches(allowed, origin)))
            return;
        headers.AccessControlAllowOrigin = isForAll ? "*" : origin;
        if (cors.Credentials)
            headers.AccessControlAllowCredentials = "true";
        headers.AccessControlAllowMethods = cors.Methods;
        headers.AccessControlAllowHeaders = cors.Headers;
        if (cors.ExposeHeaders.Length > 0)
            headers.AccessControlExposeHeaders = cors.ExposeHeaders;
        headers.AccessControlMaxAge = $"{cors.MaxAgeSeconds}";
    }

    // The star stands for one label.
    static bool Matches(string allowed, string origin) =>
        allowed.Split('*', 2) is [var before, var after]
            ? origin.Length > before.Length + after.Length
                && origin.StartsWith(before, StringComparison.OrdinalIgnoreCase)
                && origin.EndsWith(after, StringComparison.OrdinalIgnoreCase)
                && origin[before.Length..^after.Length].All(each => char.IsAsciiLetterOrDigit(each) || each == '-')
            : allowed.Equals(origin, StringComparison.OrdinalIgnoreCase);
}
