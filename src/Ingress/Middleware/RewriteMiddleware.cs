using Microsoft.AspNetCore.Http;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress.Middleware;

/// <summary>Rewrites the path as nginx's <c>rewrite ... break</c> does.</summary>
sealed class RewriteMiddleware(RequestDelegate next)
{
    public async Task InvokeAsync(HttpContext context)
    {
        var (request, entry) = (context.Request, context.Entry());
        var (path, query) = (request.Path, request.QueryString);
        var (target, groups) = (entry.Route.RewriteTarget, entry.PathRegex?.Match(path.Value ?? ""));
        var parts = target.Split('?', 2);
        var rewritten = NginxVariables.Expand(parts[0], context, groups: groups);
        // /static(.*) to /files/$1 would take /static../secret out of /files.
        if (rewritten.Split('/', '\\').Any(segment => segment is "." or ".."))
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            return;
        }

        if (parts is [_, var added])
        {
            // The client's query comes after the target's own, unless the target ends with a question mark.
            var own = NginxVariables.Expand(added.TrimEnd('?'), context, NginxVariables.EscapeForUrl, groups);
            var joined = string.Join(
                '&',
                ((string[])[own, target.EndsWith('?') ? "" : query.Value?.TrimStart('?') ?? ""]).Where(part =>
                    part.Length > 0
                )
            );
            request.QueryString = joined.Length == 0 ? default : new QueryString("?" + joined);
        }

        request.Path = new PathString(rewritten.StartsWith('/') ? rewritten : "/" + rewritten);
        try
        {
            await next(context);
        }
        finally
        {
            (request.Path, request.QueryString) = (path, query); // for the access log
        }
    }
}
