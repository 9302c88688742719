using System.Collections.Concurrent;
using System.Text;
using System.Text.RegularExpressions;

namespace Orchestrator.ApiServer.Expressions;

/// <summary>Regular expressions in the syntax of Go and RE2, matched in linear time.</summary>
public static partial class Re2
{
    /// <summary>In characters. The time to build an automaton grows faster than the pattern.</summary>
    const int MaxLength = 8192;

    /// <summary>An automaton takes some hundred KiB, and patterns can come from objects.</summary>
    const int MaxCached = 256;

    static readonly ConcurrentDictionary<string, Regex> Cache = [];

    /// <exception cref="CelException">It is malformed or too large.</exception>
    public static Regex Compile(string pattern)
    {
        if (Cache.TryGetValue(pattern, out var known))
            return known;
        if (pattern.Length > MaxLength)
            throw new CelException($"error parsing regexp: it has more than {MaxLength} characters");
        if (Cache.Count >= MaxCached)
            Cache.Clear();
        try
        {
            return Cache[pattern] = new Regex(
                Translate(pattern),
                RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant
            );
        }
        catch (Exception invalid) when (invalid is ArgumentException or NotSupportedException)
        {
            throw new CelException(
                $"error parsing regexp: {(invalid as RegexParseException)?.Error.ToString() ?? invalid.Message}: `{pattern}`"
            );
        }
    }

    // Unlike in .NET, classes are ASCII only, and $ does not match before a final newline.
    static string Translate(string pattern)
    {
        var isMultiline = false;
        return Tokens()
            .Replace(pattern, match =>
            {
                var token = match.Value;
                if (match.Groups["flags"].Success)
                    isMultiline = token.Split('-')[0].Contains('m');
                return token switch
                {
                    "$" => isMultiline ? "$" : @"\z",
                    "(?P<" => "(?<",
                    ['\\', 'Q', ..] => Regex.Escape(match.Groups["quoted"].Value),
                    ['[', .. var members] =>
                        $"[{ClassMembers().Replace(members, member => Ranges(member.Value) ?? Escape(member.Value))}",
                    _ => Ranges(token) is { } ranges ? $"[{ranges}]" : Escape(token),
                };
            });
    }

    static string Escape(string token) =>
        token switch
        {
            "[" => @"\[",
            @"\_" => "_",
            @"\<" or @"\'" => token[1..],
            ['\\', 'p' or 'P', var category] => $"{token[..2]}{{{category}}}",
            ['\\', 'x', '{', .. var digits, '}'] => $@"\u{digits.PadLeft(4, '0')}",
            _ => token,
        };

    /// <summary>The members of a Perl or POSIX class; null for another token.</summary>
    static string? Ranges(string token)
    {
        var (name, isNegated) = token switch
        {
            ['\\', var letter] => ($"{char.ToLowerInvariant(letter)}", char.IsUpper(letter)),
            ['[', ':', .. var posix, ':', ']'] => (posix.TrimStart('^'), posix[0] == '^'),
            _ => ("", false),
        };
        // The first and last character of each range, in order.
        var bounds = name switch
        {
            "d" or "digit" => "09",
            "w" or "word" => "09AZ__az",
            "s" => "\t\n\f\r  ",
            "space" => "\t\r  ",
            "alnum" => "09AZaz",
            "alpha" => "AZaz",
            "ascii" => "\0\u007F",
            "blank" => "\t\t  ",
            "cntrl" => "\0\u001F\u007F\u007F",
            "graph" => "!~",
            "lower" => "az",
            "print" => " ~",
            "punct" => "!/:@[`{~",
            "upper" => "AZ",
            "xdigit" => "09AFaf",
            _ => null,
        };
        if (bounds is null)
            return null;
        int[] edges = isNegated
            ? [0, .. bounds.Select((edge, i) => i % 2 == 0 ? edge - 1 : edge + 1), char.MaxValue]
            : [.. bounds];
        var ranges = new StringBuilder();
        foreach (var range in edges.Chunk(2).Where(range => range[0] <= range[1]))
            ranges.Append($@"\u{range[0]:X4}-\u{range[1]:X4}");
        return ranges.ToString();
    }

    const string Escapes = @"\\[pP][A-Z]|\\x\{[0-9a-fA-F]{1,4}\}|\\.";
    const string PosixClass = @"\[:\^?[a-z]+:\]";

    [GeneratedRegex(
        $@"\\Q(?<quoted>.*?)(\\E|\z)|{Escapes}|\[(?>\^?\]?({PosixClass}|\\.|[^\]])*)\]?|\(\?P<|(?<flags>\(\?[is-]*m)|\$",
        RegexOptions.Singleline | RegexOptions.ExplicitCapture
    )]
    private static partial Regex Tokens();

    [GeneratedRegex($@"{PosixClass}|{Escapes}|\[", RegexOptions.Singleline)]
    private static partial Regex ClassMembers();
}
