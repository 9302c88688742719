using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Orchestrator.Ingress.Routing;

/// <summary>Expands nginx's variables in an annotation's text. The control plane lets only the known ones through.</summary>
static partial class NginxVariables
{
    /// <summary>Several times a request's headers. A text may name a large one thousands of times.</summary>
    const int MaxExpandedLength = 256 << 10;

    /// <exception cref="BadHttpRequestException">The variables of this request have become too long in all.</exception>
    /// <param name="escape">Applied to each value that the client chose freely.</param>
    /// <param name="groups">For $1 to $9.</param>
    public static string Expand(
        string text,
        HttpContext context,
        Func<string, string>? escape = null,
        Match? groups = null
    ) =>
        text.Contains('$', StringComparison.Ordinal)
            ? Variable()
                .Replace(text, match =>
                {
                    var name = match.Groups["name"].Value;
                    var free = name is [>= '1' and <= '9' and var digit]
                        ? groups?.Groups[digit - '0'].Value ?? ""
                        : FreeText(name, context.Request);
                    return Counted(context, free is null ? UrlPart(name, context) : escape?.Invoke(free) ?? free);
                })
            : text;

    /// <summary>The path and query as the client wrote them.</summary>
    public static string RequestUri(HttpContext context) =>
        context.Features.Get<IHttpRequestFeature>()?.RawTarget is ['/', ..] raw
            ? raw
            : context.Request.Path.ToUriComponent() + context.Request.QueryString;

    /// <summary>For a part of a URL: leaves / and = as nginx does, and nothing that ends the part.</summary>
    public static string EscapeForUrl(string value) =>
        string.Join('/', value.Split('/').Select(Uri.EscapeDataString)).Replace("%3D", "=", StringComparison.Ordinal);

    static string Counted(HttpContext context, string value)
    {
        if (context.Features.Get<Expanded>() is not { } total)
            context.Features.Set(total = new Expanded());
        return (total.Length += value.Length) <= MaxExpandedLength
            ? value
            : throw new BadHttpRequestException(
                $"the variables of the route's annotations expand to more than {MaxExpandedLength >> 10} KiB",
                StatusCodes.Status431RequestHeaderFieldsTooLarge
            );
    }

    static string? FreeText(string name, HttpRequest request) =>
        name switch
        {
            "http_host" => null,
            "uri" => request.Path.Value ?? "",
            _ when name.StartsWith("http_", StringComparison.Ordinal) =>
                $"{request.Headers[name[5..].Replace('_', '-')]}",
            _ when name.StartsWith("cookie_", StringComparison.Ordinal) => request.Cookies[name[7..]] ?? "",
            _ when name.StartsWith("arg_", StringComparison.Ordinal) => request.Query[name[4..]].FirstOrDefault() ?? "",
            _ => null,
        };

    static string UrlPart(string name, HttpContext context) =>
        name switch
        {
            "host" or "server_name" => HostNames.Sent(context.Request).ToLowerInvariant(),
            "http_host" or "best_http_host" => context.Request.Host.ToUriComponent(),
            "scheme" or "pass_access_scheme" => context.Request.Scheme,
            "request_uri" => RequestUri(context),
            "escaped_request_uri" => Uri.EscapeDataString(RequestUri(context)),
            "request_method" => context.Request.Method,
            "args" or "query_string" => context.Request.QueryString.Value is [_, .. var query] ? query : "",
            "is_args" => context.Request.QueryString.Value is [_, _, ..] ? "?" : "",
            "remote_addr" or "binary_remote_addr" => context.Connection.RemoteIpAddress is { } address
                ? $"{(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address)}"
                : "",
            _ => "",
        };

    [GeneratedRegex(@"\$(?:(?<name>[1-9])|(?<name>[A-Za-z_][A-Za-z0-9_]*)|\{(?<name>[A-Za-z0-9_]+)\})")]
    private static partial Regex Variable();

    sealed class Expanded
    {
        public int Length { get; set; }
    }
}
