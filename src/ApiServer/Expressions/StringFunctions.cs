using System.Text.RegularExpressions;

namespace Orchestrator.ApiServer.Expressions;

/// <summary>Functions of strings, and regular expressions. Positions count code points.</summary>
static class StringFunctions
{
    /// <summary>Building an automaton takes about as long as so many steps.</summary>
    const int PatternCost = 5000;

    public static IEnumerable<Overload> All() =>
        [
            new(".startsWith(string, string) bool", a => a.Text(0).StartsWith(a.Text(1), StringComparison.Ordinal)),
            new(".endsWith(string, string) bool", a => a.Text(0).EndsWith(a.Text(1), StringComparison.Ordinal)),
            new(".contains(string, string) bool", a => a.Text(0).Contains(Sought(a), StringComparison.Ordinal)),
            new(".indexOf(string, string, int?) int", a =>
                Position(a.Text(0), a.Text(0).IndexOf(Sought(a), Offset(a.Text(0), a.Int(2)), StringComparison.Ordinal))
            ),
            new(".lastIndexOf(string, string, int?) int", a => LastIndexOf(a)),
            new(".charAt(string, int) string", a =>
                Substring(a.Text(0), a.Int(1), Math.Min(a.Int(1) + 1, CodePoints(a.Text(0))))
            ),
            new(".substring(string, int, int?) string", a =>
                Substring(a.Text(0), a.Int(1), a.Int(2, CodePoints(a.Text(0))))
            ),
            new(".lowerAscii(string) string", a => MapAscii(a.Text(0), char.ToLowerInvariant)),
            new(".upperAscii(string) string", a => MapAscii(a.Text(0), char.ToUpperInvariant)),
            new(".trim(string) string", a => a.Text(0).Trim()),
            new(".split(string, string, int?) list:string", a => Split(a, Limit(a.Int(2, -1)))),
            new(".replace(string, string, string, int?) string", Replace),
            new(".join(list:string, string?) string", a =>
                Join(
                    a.Count > 1 ? a.Text(1) : "",
                    [.. a.Items(0).Select(item => item as string ?? throw CelException.NoOverload())],
                    a.Budget
                )
            ),
            new(".format(string, list) string", a => StringFormat.Apply(a.Text(0), a.Items(1), a.Budget)),
            new("strings.quote(string) string", a => StringFormat.Quote(a.Text(0))),
            new("matches(string, string) bool", a => Pattern(a).IsMatch(a.Text(0))),
            new(".matches(string, string) bool", a => Pattern(a).IsMatch(a.Text(0))),
            new(".find(string, string) string", a => Pattern(a).Match(a.Text(0)).Value),
            new(".findAll(string, string, int?) list:string", FindAll),
        ];

    public static long CodePoints(ReadOnlySpan<char> text)
    {
        long count = text.Length;
        for (int next; (next = text.IndexOfAnyInRange('\uDC00', '\uDFFF')) >= 0; text = text[(next + 1)..])
            count--;
        return count;
    }

    static int Offset(string text, long position)
    {
        var length = CodePoints(text);
        if (position < 0 || position > length)
            throw new CelException($"index out of range: {position}");
        return length == text.Length
            ? (int)position
            : text.EnumerateRunes().Take((int)position).Sum(rune => rune.Utf16SequenceLength);
    }

    static long Position(string text, int offset) => offset < 0 ? -1 : CodePoints(text.AsSpan(0, offset));

    static int Limit(long count) => count is < 0 or >= int.MaxValue ? int.MaxValue - 1 : (int)count;

    /// <summary>The second argument, after charging for the worst case of a search.</summary>
    static string Sought(Arguments a)
    {
        a.Budget.Charge((long)a.Text(0).Length * a.Text(1).Length / 1000);
        return a.Text(1);
    }

    static long LastIndexOf(Arguments a)
    {
        var (text, sought) = (a.Text(0), Sought(a));
        var end = Math.Min(text.Length, Offset(text, a.Int(2, CodePoints(text))) + sought.Length);
        return Position(text, text.AsSpan(0, end).LastIndexOf(sought, StringComparison.Ordinal));
    }

    static string Substring(string text, long start, long end) =>
        start <= end
            ? text[Offset(text, start)..Offset(text, end)]
            : throw new CelException($"invalid substring range. start: {start}, end: {end}");

    static string MapAscii(string text, Func<char, char> map) =>
        new([.. text.Select(each => char.IsAscii(each) ? map(each) : each)]);

    static string[] Split(Arguments a, int limit)
    {
        var (text, separator) = (a.Text(0), Sought(a));
        a.Budget.Charge(
            text.Length / 10 + Math.Min(limit, separator.Length == 0 ? text.Length : text.AsSpan().Count(separator))
        );
        if (separator.Length > 0 || limit == 0)
            return text.Split(separator, limit);
        string[] singles = [.. text.EnumerateRunes().Take(limit - 1).Select(rune => rune.ToString())];
        return text[singles.Sum(each => each.Length)..] is { Length: > 0 } rest ? [.. singles, rest] : singles;
    }

    static string Replace(Arguments a)
    {
        var limit = Limit(a.Int(3, -1));
        if (a.Text(1).Length > 0 || limit == 0)
            return Join(a.Text(2), Split(a, limit + 1), a.Budget);
        // The empty string occurs before each character and at the end.
        var parts = Split(a, limit);
        return Join(a.Text(2), parts.Length < limit ? ["", .. parts, ""] : ["", .. parts], a.Budget);
    }

    static string Join(string separator, string[] parts, CelBudget budget)
    {
        budget.Charge(parts.Sum(part => (long)part.Length + separator.Length) / 10);
        return string.Join(separator, parts);
    }

    static Regex Pattern(Arguments a)
    {
        var pattern = a.Text(1);
        a.Budget.Charge(
            (a.Text(0).Length / 10L + 1) * (pattern.Length / 4 + 1)
                + (a.Budget.Patterns.Contains(pattern) ? 0 : PatternCost)
        );
        var regex = Re2.Compile(pattern);
        a.Budget.Patterns.Add(pattern);
        return regex;
    }

    static List<object?> FindAll(Arguments a)
    {
        var (text, limit, end) = (a.Text(0), Limit(a.Int(2, -1)), -1);
        List<object?> found = [];
        foreach (var match in Pattern(a).EnumerateMatches(text))
        {
            if (found.Count == limit)
                break;
            a.Budget.Charge(1 + text.Length / 1000); // each search may read to the end
            if (match.Length > 0 || match.Index != end)
                found.Add(text.Substring(match.Index, match.Length));
            end = match.Index + match.Length;
        }

        return found;
    }
}
