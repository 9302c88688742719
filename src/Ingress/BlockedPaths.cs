namespace Orchestrator.Ingress;

/// <summary>
/// Matches the path of a blocked route in every spelling that a backend may read as that path. Otherwise
/// /admin%2Fusers would go to the route for /, whose backend may decode it to /admin/users.
/// </summary>
static class BlockedPaths
{
    /// <summary>The metadata key of a blocked route. Its value says whether the path is a text prefix.</summary>
    public const string Key = "blocked";

    /// <param name="textPrefix">The rule ignores case, and need not end at a slash.</param>
    public static bool Matches(string rule, bool exact, bool textPrefix, ReadOnlySpan<char> path) =>
        MatchesAsWritten(rule, exact, textPrefix, path)
        || (path.ContainsAny('%', '\\', ';') && MatchesAsWritten(rule, exact, textPrefix, Normalized(path)));

    static bool MatchesAsWritten(string rule, bool exact, bool textPrefix, ReadOnlySpan<char> path) =>
        textPrefix
            ? path.StartsWith(rule, StringComparison.OrdinalIgnoreCase)
            : RouteRules.TakesPath(rule, exact, path);

    // Kestrel has decoded all but %2F. Servlet containers drop ";parameters", and some servers read \ as /.
    static string Normalized(ReadOnlySpan<char> path)
    {
        var parts = path.ToString().Replace("%2F", "/", StringComparison.OrdinalIgnoreCase).Split('/', '\\');
        List<string> segments = [];
        foreach (var segment in parts.Select(part => part.Split(';')[0]))
        {
            if (segment is not ("" or "." or ".."))
                segments.Add(segment);
            else if (segment == ".." && segments.Count > 0)
                segments.RemoveAt(segments.Count - 1);
        }

        return "/" + string.Join('/', segments) + (segments.Count > 0 && parts[^1].Length == 0 ? "/" : "");
    }
}
