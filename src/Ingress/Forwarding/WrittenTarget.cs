using System.Text;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Orchestrator.Ingress.Forwarding.FastPath;
using Yarp.ReverseProxy.Forwarder;

namespace Orchestrator.Ingress.Forwarding;

/// <summary>
/// Hands a request's path and query on as the client wrote them, encoded characters and all: some clients sign them, and names of packages, projects and queues have an encoded slash. The server decodes a
/// path but for that, and the library encodes it in its own way, a percent sign that was left once more (microsoft/reverse-proxy, issue 1419). Only where that leads nowhere else: a pod may take %2F for a slash,
/// and then go up from the path that it was let in for.
/// </summary>
static partial class WrittenTarget
{
    const string Once = "%2F", Twice = "%252F";

    static readonly UriCreationOptions AsItIs = new() { DangerousDisablePathAndQueryCanonicalization = true }; // what is kept has been checked

    /// <summary>False where the library writes the same.</summary>
    public static bool IsEncoded(HttpContext context) => RawOf(context).Contains('%');

    /// <summary>For a pod, by a route that changes neither path nor query.</summary>
    public static string Of(HttpContext context, string destination) =>
        Kept(context) ?? WithSlashes(context, Library(context, destination).PathAndQuery);

    static string RawOf(HttpContext context) => context.Features.Get<IHttpRequestFeature>()?.RawTarget ?? "";

    static Uri Library(HttpContext context, string destination) => RequestUtilities.MakeDestinationAddress(destination, context.Request.Path, context.Request.QueryString);

    /// <returns>Null for what not all understand in the same way, or what leads somewhere else.</returns>
    static string? Kept(HttpContext context)
    {
        var target = RawOf(context);
        if (!target.StartsWith('/') || target.AsSpan().ContainsAnyExcept(Grammar.TargetCharacters) || !Grammar.EncodesWell(Encoding.ASCII.GetBytes(target))) return null;
        var path = target.Split('?')[0];
        if (target[path.Length..] != (context.Request.QueryString.Value ?? "")) return null; // a route has rewritten it
        return PathString.FromUriComponent(path).Value == context.Request.Path.Value && !LeadsUp(context) && !Overlong().IsMatch(path) ? target : null;
    }

    // Dots and slashes to a pod that reads characters in more bytes than they have: RFC 3629, section 10.
    [GeneratedRegex("%c[01]%[0-9a-f]|%e0%[89]|%f0%8", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Overlong();

    static bool LeadsUp(HttpContext context) => (context.Request.Path.Value ?? "").Replace(Once, "/", StringComparison.OrdinalIgnoreCase).Split('/', '\\').Any(part => part is "." or "..");

    // Has encoded slashes stay as they came in what is the library's to write, for what else is in it or because the route changes it. What is encoded twice there was so by the library, unless it came so.
    static string WithSlashes(HttpContext context, string target)
    {
        var path = RawOf(context).Split('?')[0];
        if (!path.Contains(Once, StringComparison.OrdinalIgnoreCase) || path.Contains(Twice, StringComparison.OrdinalIgnoreCase) || LeadsUp(context)) return target;
        var end = target.IndexOf('?') is >= 0 and var query ? query : target.Length;
        return target[..end].Replace(Twice, Once, StringComparison.Ordinal).Replace("%252f", "%2f", StringComparison.Ordinal) + target[end..];
    }

    /// <summary>Has the library do the same, after all that the route changes.</summary>
    public sealed class Keeping(HttpTransformer route) : HttpTransformer
    {
        public override async ValueTask TransformRequestAsync(HttpContext httpContext, HttpRequestMessage proxyRequest, string destinationPrefix, CancellationToken cancellationToken)
        {
            await route.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken);
            var unchanged = Library(httpContext, destinationPrefix);
            var target = proxyRequest.RequestUri ?? unchanged;
            proxyRequest.RequestUri = target == unchanged && Kept(httpContext) is { } written
                ? new Uri(unchanged.GetLeftPart(UriPartial.Authority) + written, AsItIs)
                : new Uri(WithSlashes(httpContext, target.AbsoluteUri));
        }

        public override ValueTask<bool> TransformResponseAsync(HttpContext httpContext, HttpResponseMessage? proxyResponse, CancellationToken cancellationToken) =>
            route.TransformResponseAsync(httpContext, proxyResponse, cancellationToken);

        public override ValueTask TransformResponseTrailersAsync(HttpContext httpContext, HttpResponseMessage proxyResponse, CancellationToken cancellationToken) =>
            route.TransformResponseTrailersAsync(httpContext, proxyResponse, cancellationToken);
    }
}
