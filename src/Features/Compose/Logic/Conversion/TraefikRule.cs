using System.Text.RegularExpressions;

namespace Orchestrator.Compose.Conversion;

/// <summary>Requests by host and path. Null matches any.</summary>
/// <param name="Unsupported">A further condition that an Ingress can't have; null without one.</param>
sealed record RouteMatch(string? Host = null, string? Path = null, bool IsExact = false, string? Unsupported = null);

/// <summary>Reads the rule of a router of Traefik 2 or 3 into its alternatives.</summary>
sealed partial class TraefikRule
{
    public const int MaxMatches = 100;

    /// <summary>Also bounds the recursion.</summary>
    const int MaxTokens = 1000;

    readonly Queue<string> _tokens;

    TraefikRule(string rule) => _tokens = new(Token().Matches(rule).Take(MaxTokens + 1).Select(each => each.Value));

    /// <exception cref="FormatException">It is no rule, or too large.</exception>
    public static List<RouteMatch> Parse(string rule)
    {
        TraefikRule parser = new(rule);
        if (parser._tokens.Count > MaxTokens)
            throw new FormatException($"it has more than {MaxTokens} parts");
        var matches = parser.Alternatives();
        return parser._tokens.TryPeek(out var rest) ? throw new FormatException($"unexpected {rest}") : matches;
    }

    List<RouteMatch> Alternatives()
    {
        var matches = Conjunction();
        while (Take("||"))
            matches = Bounded(matches.Concat(Conjunction()));
        return matches;
    }

    List<RouteMatch> Conjunction()
    {
        var matches = Operand();
        while (Take("&&"))
        {
            var others = Operand();
            matches = Bounded(matches.SelectMany(_ => others, Both));
        }

        return matches;
    }

    List<RouteMatch> Operand()
    {
        if (Take("!"))
        {
            Operand();
            return [new(Unsupported: "a negation")];
        }

        var matches = Take("(") ? Alternatives() : Matcher();
        return Take(")") ? matches : throw new FormatException("expected )");
    }

    List<RouteMatch> Matcher()
    {
        if (!_tokens.TryDequeue(out var name) || !Take("("))
            throw new FormatException("expected a matcher, such as Host(`example.com`)");
        List<RouteMatch> matches = [];
        do
        {
            if (!_tokens.TryDequeue(out var quoted) || quoted is not ['`' or '"', .. var text, _])
                throw new FormatException($"the arguments of {name} must be in backticks");
            matches.Add(
                name.ToUpperInvariant() switch
                {
                    "HOST" or "HOSTHEADER" when HostName().IsMatch(text) => new(Host: text.ToLowerInvariant()),
                    "PATH" when PlainPath().IsMatch(text) => new(Path: text, IsExact: true),
                    "PATHPREFIX" when PlainPath().IsMatch(text) => new(Path: text == "/" ? null : text),
                    _ => new(Unsupported: $"{name}({quoted})"),
                }
            );
        } while (Take(","));
        return Bounded(matches);
    }

    bool Take(string token) => _tokens.TryPeek(out var next) && next == token && _tokens.TryDequeue(out _);

    static RouteMatch Both(RouteMatch one, RouteMatch other) =>
        (one.Path is null ? other : one) with
        {
            Host = one.Host ?? other.Host,
            Unsupported = one.Unsupported
                ?? other.Unsupported
                ?? (
                    (one, other) is ({ Host: not null }, { Host: not null }) or ({ Path: not null }, { Path: not null })
                        ? "a second host or path"
                        : null
                ),
        };

    static List<RouteMatch> Bounded(IEnumerable<RouteMatch> matches) =>
        matches.Take(MaxMatches + 1).ToList() is { Count: <= MaxMatches } few
            ? few
            : throw new FormatException($"it has more than {MaxMatches} alternatives");

    [GeneratedRegex("""`[^`]*`|"[^"]*"|&&|\|\||\w+|\S""")]
    private static partial Regex Token();

    /// <summary>An Ingress can't have an IP address as its host.</summary>
    [GeneratedRegex(@"^(?![0-9.]+\z)((?!-)[-A-Za-z0-9]{1,63}(?<!-)(\.(?!\z)|\z))+\z")]
    private static partial Regex HostName();

    [GeneratedRegex(@"^/[-/.~@:\w]*\z")]
    private static partial Regex PlainPath();
}
