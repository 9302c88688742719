using System.Buffers;

namespace Orchestrator.Reconcile.Routes;

/// <summary>
/// Bounds what a path may match if it is a regular expression. Such a path is a literal here, so blocking only the
/// literal would leave the requests that it was written for to a broader route.
/// </summary>
static class PathPatterns
{
    static readonly SearchValues<char> Operators = SearchValues.Create(@"()[]{}*+?|^$\");

    static readonly string[] SegmentEnds = ["(/", "(?:/", "($", "$"];

    /// <returns>
    /// The text that every match starts with, and the longest prefix of whole segments that contains every match.
    /// Null for a path without operators.
    /// </returns>
    public static (string Text, string Segments)? Bounds(string path)
    {
        var first = path.AsSpan().IndexOfAny(Operators);
        if (first < 0)
            return null;
        if (HasTopLevelAlternative(path))
            return ("/", "/");
        var text = path[..first];
        if (text.IndexOf('.') is >= 0 and var dot)
            text = text[..dot];
        else if (path[first] is '*' or '?' or '{' && !text.EndsWith('/'))
            text = text[..^1]; // the quantifier makes the last character optional
        var endsSegment = SegmentEnds.Any(end => path.AsSpan(text.Length).StartsWith(end));
        return (Prefix(text), Prefix(endsSegment ? text : text[..(text.LastIndexOf('/') + 1)]));
    }

    static string Prefix(string text) => text.TrimEnd('/') is { Length: > 0 } trimmed ? trimmed : "/";

    static bool HasTopLevelAlternative(string path)
    {
        var (depth, inClass) = (0, false);
        for (var i = 0; i < path.Length; i++)
        {
            if (path[i] == '\\')
                i++;
            else if (inClass || path[i] == '[')
                inClass = path[i] != ']';
            else if (path[i] is '(' or ')')
                depth += path[i] == '(' ? 1 : -1;
            else if (path[i] == '|' && depth <= 0)
                return true;
        }

        return false;
    }
}
