using System.IO.Compression;
using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;

namespace Orchestrator.ApiServer.Streams;

/// <summary>Rewrites the links of a pod's page, so that they lead through the proxy too.</summary>
static class ProxyHtml
{
    /// <summary>This much of a page is held in memory. The rest passes unchanged.</summary>
    const int MaxBytes = 1 << 20;

    const RegexOptions Linear =
        RegexOptions.NonBacktracking
        | RegexOptions.IgnoreCase
        | RegexOptions.Singleline
        | RegexOptions.CultureInvariant;

    static readonly HashSet<string> UrlAttributes = new(
        ["action", "background", "cite", "data", "formaction", "href", "longdesc", "manifest", "poster", "src"],
        StringComparer.OrdinalIgnoreCase
    );

    // Comments and scripts are matched to skip them. Each alternative may end with the text, so none is scanned twice.
    static readonly Regex Tags = new(
        """<!--.*?(?:-->|\z)|(?<tag><script\b[^>]*).*?(?:</script|\z)|(?<tag><[a-z](?:[^>"]|"[^"]*"?)*)""",
        Linear
    );

    static readonly Regex Attributes = new(
        """\s(?<name>[\w-]+)\s*=\s*(?:"(?<url>[^"]*)|'(?<url>[^']*)|(?<url>\S+))""",
        Linear
    );

    public static bool IsPage(HttpResponseMessage response) =>
        response.StatusCode != HttpStatusCode.PartialContent
        && response.Content.Headers.ContentType?.MediaType == "text/html"
        && response.Content.Headers.ContentEncoding.ToList() is [] or ["gzip"];

    public static async Task CopyAsync(
        Stream body,
        HttpResponse to,
        Func<string, string> relocate,
        CancellationToken token
    )
    {
        await using var page = to.Headers.Remove("Content-Encoding")
            ? new GZipStream(body, CompressionMode.Decompress)
            : body;
        to.ContentLength = null;
        // Latin-1 keeps the bytes of any encoding.
        StringBuilder head = new();
        var buffer = new byte[ClientStream.PieceBytes];
        for (int count; head.Length < MaxBytes && (count = await page.ReadAsync(buffer, token)) > 0; )
            head.Append(Encoding.Latin1.GetString(buffer, 0, count));
        await to.WriteAsync(Rewrite(head.ToString(), relocate), Encoding.Latin1, token);
        await page.CopyToAsync(to.Body, token);
    }

    static string Rewrite(string html, Func<string, string> relocate) =>
        Tags.Replace(html, element =>
            With(element, "tag", tag =>
                Attributes.Replace(tag, attribute =>
                    UrlAttributes.Contains(attribute.Groups["name"].Value)
                        ? With(attribute, "url", relocate)
                        : attribute.Value
                )
            )
        );

    static string With(Match match, string group, Func<string, string> change) =>
        match.Groups[group] is { Success: true } part
            ? match
                .Value.Remove(part.Index - match.Index, part.Length)
                .Insert(part.Index - match.Index, change(part.Value))
            : match.Value;
}
