namespace Orchestrator.Dockerfiles.Paths;

/// <summary>
/// The patterns of a .dockerignore file or of <c>COPY --exclude</c>. The last one that matches decides.
/// </summary>
public sealed class PathFilter
{
    readonly List<(Glob Glob, bool IsException)> _rules = [];

    PathFilter() { }

    public static PathFilter None { get; } = new();

    public static (PathFilter Filter, IReadOnlyList<Problem> Problems) ParseIgnoreFile(string text)
    {
        PathFilter filter = new();
        List<Problem> problems = [];
        foreach (
            var (index, line) in text.TrimStart('\uFEFF').Split(["\r\n", "\r", "\n"], StringSplitOptions.None).Index()
        )
        {
            try
            {
                if (!line.StartsWith('#'))
                    filter.Add(line);
            }
            catch (InstructionException invalid)
            {
                problems.Add(new Problem(index + 1, invalid.Message));
            }
        }

        return (filter, problems);
    }

    internal static PathFilter Of(IEnumerable<string> patterns)
    {
        PathFilter filter = new();
        foreach (var pattern in patterns)
            filter.Add(pattern);
        return filter;
    }

    /// <param name="path">A clean path.</param>
    public bool Excludes(string path)
    {
        var isExcluded = false;
        foreach (var (glob, isException) in _rules)
        {
            if (isException == isExcluded && glob.MatchesOrParent(path))
                isExcluded = !isException;
        }

        return isExcluded;
    }

    /// <summary>
    /// Whether an excluded directory must be searched, because an exception may match something in it.
    /// </summary>
    public bool HasExceptionsBelow(string directory) =>
        _rules.Exists(rule => rule.IsException && rule.Glob.CanMatchBelow(directory));

    void Add(string line)
    {
        var pattern = line.Trim();
        if (pattern == "!")
            throw new InstructionException("\"!\" needs a pattern after it");
        var isException = pattern.StartsWith('!');
        pattern = PosixPath.Clean(isException ? pattern[1..].Trim() : pattern, out var leavesRoot);
        // Neither the context itself nor anything outside it can be excluded.
        if (pattern.Length > 0 && !leavesRoot)
            _rules.Add((Glob.ForPath(pattern), isException));
    }
}
