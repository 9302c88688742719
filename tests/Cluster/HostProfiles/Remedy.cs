using System.Text.RegularExpressions;

namespace Orchestrator.Cluster.HostProfiles;

/// <summary>What the FAIL lines of <c>orchd check</c> advise: "run `COMMAND`" and "pass `OPTIONS`".</summary>
sealed partial record Remedy(string[] Commands, string[] Options)
{
    public static Remedy Parse(IEnumerable<string> lines)
    {
        var advice = lines
            .Where(line => line.StartsWith("FAIL", StringComparison.Ordinal))
            .SelectMany(line => Advice().Matches(line))
            .DistinctBy(match => match.Groups[2].Value)
            .ToLookup(match => match.Groups[1].Value, match => match.Groups[2].Value, StringComparer.OrdinalIgnoreCase);
        return new([.. advice["run"]], [.. advice["pass"].SelectMany(options => options.Split(' '))]);
    }

    [GeneratedRegex(@"\b([Rr]un|[Pp]ass) `([^`]+)`")]
    private static partial Regex Advice();
}
