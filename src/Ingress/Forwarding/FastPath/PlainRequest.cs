using System.Collections.Frozen;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress.Forwarding.FastPath;

/// <summary>
/// The common requests: a safe method without a body, or a <see cref="SmallBody"/>, with no special connection handling
/// and on a route without transforms. Their headers are written as YARP would write them. All others go to YARP.
/// </summary>
static class PlainRequest
{
    /// <summary>Bytes of a head; a longer one is the library's.</summary>
    public const int MaxBytes = 16 << 10;

    /// <summary>What concerns one connection only, as YARP has it, and what is said here.</summary>
    public static readonly FrozenSet<string> OfOneConnection = new[]
    {
        HeaderNames.Connection, HeaderNames.TransferEncoding, HeaderNames.KeepAlive, HeaderNames.Upgrade, HeaderNames.ProxyConnection, HeaderNames.ProxyAuthenticate,
        "Proxy-Authentication-Info", HeaderNames.ProxyAuthorization, "Proxy-Features", "Proxy-Instruction", "Security-Scheme", "ALPN", "Close", "HTTP2-Settings",
        HeaderNames.UpgradeInsecureRequests, HeaderNames.TE, HeaderNames.AltSvc,
    }.ToFrozenSet(StringComparer.OrdinalIgnoreCase);

    public static bool Is(HttpContext context)
    {
        var request = context.Request;
        var isSafe = HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method)
            || HttpMethods.IsOptions(request.Method);
        return context.Features.Get<IHttpRequestBodyDetectionFeature>() is { } body
            && (body.CanHaveBody ? SmallBody.CanForward(context) : isSafe && request.ContentLength is (null or 0))
            && context.GetReverseProxyFeature() is { Cluster.Config.SessionAffinity: null } proxy
            && proxy.Cluster.Config.Metadata?.ContainsKey(RouteConfigs.ConnectTimeoutKey) != true
            && proxy.Cluster.Config.Metadata?.ContainsKey(RouteConfigs.AllowedKey) != true
            && !context.Entry().Route.Compress && RouteTransforms.IsNothing(proxy.Route.Config.Transforms)
            && request.Headers is { Upgrade.Count: 0, Expect.Count: 0, TE.Count: 0 } headers
            && (headers.Connection.Count == 0 || headers.Connection is [var connection] && IsOrdinary(connection));
    }

    /// <summary>Writes the head; false when something of it is for the library to say.</summary>
    /// <param name="destination">http://ADDRESS:PORT/</param>
    public static bool TryWrite(HttpContext context, string destination, Span<byte> to, out int length)
    {
        var request = context.Request;
        HeadWriter head = new(to);
        head.Ascii(HttpMethods.GetCanonicalizedValue(request.Method));
        head.Ascii(" ");
        WriteTarget(ref head, request, destination);
        head.Bytes(" HTTP/1.1\r\nHost: "u8);
        head.Value(request.Host.ToUriComponent());
        head.Bytes("\r\n"u8);
        foreach (var (name, values) in request.Headers)
        {
            if (name.Equals(HeaderNames.Host, StringComparison.OrdinalIgnoreCase) || name.Equals(HeaderNames.ContentLength, StringComparison.OrdinalIgnoreCase)) continue;
            if (name.StartsWith(':') || OfOneConnection.Contains(name)) continue;
            // The crumbs of HTTP/2 are one cookie in HTTP/1.1. Source: RFC 9113, section 8.2.3.
            if (values.Count > 1 && name.Equals(HeaderNames.Cookie, StringComparison.OrdinalIgnoreCase)) head.Field(name, string.Join("; ", values.AsEnumerable()));
            else foreach (var value in values) head.Field(name, value ?? "");
        }

        if (request.ContentLength is > 0 and var bytes)
            head.Field(HeaderNames.ContentLength, HeaderUtilities.FormatNonNegativeInt64(bytes));
        if (context.Connection.RemoteIpAddress is { } client)
        {
            head.Bytes("X-Forwarded-For: "u8);
            head.Address(client);
            head.Bytes("\r\nX-Real-IP: "u8);
            head.Address(client);
            head.Bytes("\r\n"u8);
        }

        head.Bytes("X-Forwarded-Host: "u8);
        head.Value(request.Host.ToUriComponent());
        head.Bytes("\r\nX-Forwarded-Proto: "u8);
        head.Ascii(request.Scheme);
        head.Bytes("\r\n\r\n"u8);
        length = head.Length;
        return head.IsGood && request.Host.HasValue;
    }

    static void WriteTarget(ref HeadWriter head, HttpRequest request, string destination)
    {
        var path = request.Path.Value ?? "";
        var query = request.QueryString.Value ?? "";
        var asItIs = !WrittenTarget.IsEncoded(request.HttpContext) && path.StartsWith('/') && !path.AsSpan().ContainsAnyExcept(Grammar.PathCharacters) && !path.Contains("/.", StringComparison.Ordinal) && !query.AsSpan().ContainsAnyExcept(Grammar.QueryCharacters);
        if (asItIs)
        {
            head.Ascii(path);
            head.Ascii(query);
        }
        else head.Ascii(WrittenTarget.Of(request.HttpContext, destination));
    }

    static bool IsOrdinary(string? connection) =>
        "keep-alive".Equals(connection, StringComparison.OrdinalIgnoreCase) || "close".Equals(connection, StringComparison.OrdinalIgnoreCase);
}
