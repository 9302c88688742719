using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.HttpOverrides;
using Orchestrator.Ingress.Routing;
using IPNetwork = System.Net.IPNetwork;

namespace Orchestrator.Ingress.Middleware;

/// <summary>
/// Takes whom a request is from, and by which scheme, from the headers of trusted proxies. Of the addresses in X-Forwarded-For the last one counts that is no trusted proxy's: those before it the client
/// may have written itself. Source: RFC 7239, section 8.1. X-Forwarded-Host is not believed: many proxies pass on what the client wrote there, who could choose another site than the one it is let to.
/// </summary>
static class ProxiedRequests
{
    /// <summary>Begins the names under which the framework keeps what it found before; they end as claims do, before any pod.</summary>
    const string Before = "X-Forwarded-Before-";

    static readonly Mark Proxied = new();

    /// <summary>For requests, before anything looks at them.</summary>
    public static void Use(IApplicationBuilder app, IReadOnlyList<IPNetwork> from)
    {
        if (from.Count == 0) return;
        ForwardedHeadersOptions believed = new()
        {
            ForwardedHeaders = ForwardedHeaders.XForwardedFor | ForwardedHeaders.XForwardedProto,
            ForwardLimit = null, // as far as they are trusted
            OriginalForHeaderName = Before + "For", OriginalProtoHeaderName = Before + "Proto",
        };
        believed.KnownProxies.Clear();
        believed.KnownIPNetworks.Clear(); // the machine itself is among them otherwise
        foreach (var network in from) believed.KnownIPNetworks.Add(network);
        app.Use(next => context =>
        {
            if (from.Have(context.Connection.RemoteIpAddress)) context.Features.Set(Proxied);
            return next(context);
        });
        app.UseForwardedHeaders(believed);
        app.Use(next => context =>
        {
            if (IsProxied(context)) context.Request.Scheme = context.Request.IsHttps || context.Request.Scheme.Equals("wss", StringComparison.OrdinalIgnoreCase) ? "https" : "http"; // some name websockets so
            return next(context);
        });
    }

    /// <summary>True when a trusted proxy brought a request; its connections are for any site.</summary>
    public static bool IsProxied(HttpContext context) => context.Features.Get<Mark>() is not null;

    sealed class Mark;
}
