using Microsoft.AspNetCore.Http;

namespace Orchestrator.Ingress.Middleware;

/// <summary>
/// Takes away what a client says about who it is and what it asked for, in the headers in which services expect the proxy's own word; what trusted proxies say has been taken over by then
/// (<see cref="ProxiedRequests"/>). YARP then sets X-Forwarded-For, -Host and -Proto, and X-Real-IP, which many services go by that were set up behind other proxies.
/// Source: RFC 7239, section 8.1.
/// </summary>
sealed class ForwardedHeaderFilter(RequestDelegate next)
{
    public Task InvokeAsync(HttpContext context)
    {
        List<string>? claims = null;
        foreach (var (name, _) in context.Request.Headers)
            if (IsClaim(name)) (claims ??= []).Add(name);
        foreach (var name in claims ?? []) context.Request.Headers.Remove(name);
        return next(context);
    }

    // Many frameworks see no difference between X_Forwarded_For and X-Forwarded-For.
    public static bool IsClaim(ReadOnlySpan<char> name)
    {
        if (name.Equals("Proxy", StringComparison.OrdinalIgnoreCase)) return true; // CGI makes it HTTP_PROXY (httpoxy)
        if (name.Length == 0 || name[0] is not ('x' or 'X' or 'f' or 'F')) return false;
        Span<char> plain = stackalloc char[Math.Min(name.Length, "X-Forwarded-".Length)];
        name[..plain.Length].Replace(plain, '_', '-');
        return plain.StartsWith("X-Forwarded-", StringComparison.OrdinalIgnoreCase)
            || plain.Equals("X-Real-IP", StringComparison.OrdinalIgnoreCase)
            || plain.Equals("Forwarded", StringComparison.OrdinalIgnoreCase);
    }
}
