using System.Net;
using System.Text.RegularExpressions;

namespace Orchestrator.ApiServer.Expressions;

/// <summary>Absolute URLs and paths, split as Go does. <see cref="Uri"/> would normalize hosts, ports and paths.</summary>
static partial class UrlFunctions
{
    public static IEnumerable<Overload> All() =>
        [
            new("isURL(string) bool", a => IsUrl(a.Text(0))),
            new("url(string) url", a =>
                IsUrl(a.Text(0))
                    ? new Url(a.Text(0))
                    : throw new CelException("URL parse error during conversion from string")
            ),
            new(".getScheme(url) string", a => Part(a, "scheme").ToLowerInvariant()),
            new(".getHost(url) string", a => Part(a, "host")),
            new(".getHostname(url) string", a => Part(a, "name").Trim('[', ']')),
            new(".getPort(url) string", a => Part(a, "port")),
            new(".getEscapedPath(url) string", a =>
                Unescaped().Replace(Part(a, "path"), each => Uri.EscapeDataString(each.Value))
            ),
            new(".getQuery(url) map:list:string", Query),
        ];

    public static bool IsUrl(string text) =>
        !text.ContainsAnyInRange('\0', '\u001F')
        && Syntax().Match(text) is { Success: true } url
        && !BadEscape().IsMatch(url.Groups["path"].ValueSpan);

    static string Part(Arguments a, string name) => Syntax().Match(a.Get<Url>(0).Text).Groups[name].Value;

    static EntryMap Query(Arguments a)
    {
        var query = Part(a, "query");
        a.Budget.Charge(query.Length);
        var values = query
            .Split('&', StringSplitOptions.RemoveEmptyEntries)
            .Select(pair => pair.Split('=', 2))
            .GroupBy(
                pair => WebUtility.UrlDecode(pair[0]),
                pair => WebUtility.UrlDecode(pair.ElementAtOrDefault(1) ?? "")
            );
        return new EntryMap(values.Select(each => ((object?)each.Key, (object?)each.ToArray())), a.Budget);
    }

    [GeneratedRegex(
        """
            ^( (?<scheme>[a-zA-Z][-+.a-zA-Z0-9]*):
               ( //(?>([^/?#\ ]*@)?) (?<host>(?<name>\[[^\]/?#]*\]|(?>[^/?#:\ %\\^`{|}\[]*))(:(?<port>[0-9]*))?) (?<path>/(?>[^?#]*))?
               | (?!//)(?<path>/(?>[^?#]*))
               | (?!/)(?>[^?#]*) )
             | (?<path>/(?>[^?#]*)) )
            (\?(?<query>(?>[^#]*)))? (\#.*)? \z
            """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture
    )]
    private static partial Regex Syntax();

    [GeneratedRegex("%(?![0-9a-fA-F]{2})")]
    private static partial Regex BadEscape();

    [GeneratedRegex(@"[^-a-zA-Z0-9_.~!$&'()*+,;=:@\[\]/%]+")]
    private static partial Regex Unescaped();

    sealed record Url(string Text) : IOpaqueValue
    {
        public string TypeName => "url";

        public int Length => Text.Length;
    }
}
