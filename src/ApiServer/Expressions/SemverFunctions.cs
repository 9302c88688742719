using System.Text.RegularExpressions;

namespace Orchestrator.ApiServer.Expressions;

/// <summary>Versions as in Semantic Versioning 2.0.</summary>
static partial class SemverFunctions
{
    /// <summary>Bounds the cost of parsing. The specification suggests that 255 is more than enough.</summary>
    const int MaxLength = 1024;

    public static IEnumerable<Overload> All() =>
        [
            new("isSemver(string, bool?) bool", a => Parse(a) is not null),
            new("semver(string, bool?) semver", a =>
                Parse(a) ?? throw new CelException("the string is not a semantic version")
            ),
            new(".major(semver) int", a => a.Get<Semver>(0).Major),
            new(".minor(semver) int", a => a.Get<Semver>(0).Minor),
            new(".patch(semver) int", a => a.Get<Semver>(0).Patch),
            new(".isLessThan(semver, semver) bool", a => Compare(a) < 0),
            new(".isGreaterThan(semver, semver) bool", a => Compare(a) > 0),
            new(".compareTo(semver, semver) int", a => (long)Math.Sign(Compare(a))),
        ];

    /// <summary>A second argument of true allows a leading v, leading zeros, and a missing minor or patch.</summary>
    static Semver? Parse(Arguments a)
    {
        var text = a.Text(0);
        if (text.Length > MaxLength || Syntax().Match(text) is not { Success: true } match)
            return null;
        var numbers = match.Groups["number"].Captures.Select(each => each.Value).ToList();
        var prerelease = match.Groups["pre"].Value;
        var isStrict = text[0] != 'v' && numbers.Count == 3 && !numbers.Any(HasLeadingZero);
        if (
            (!isStrict && a[^1] is not true)
            || prerelease.Split('.').Any(HasLeadingZero)
            || (numbers.Count < 3 && text.ContainsAny('-', '+'))
        )
            return null;
        long[] parts = [.. numbers.Select(long.Parse), 0, 0];
        return new Semver(parts[0], parts[1], parts[2], prerelease);
    }

    static bool HasLeadingZero(string part) => part is ['0', _, ..] && part.All(char.IsAsciiDigit);

    static int Compare(Arguments a)
    {
        var (left, right) = (a.Get<Semver>(0), a.Get<Semver>(1));
        if (Release(left).CompareTo(Release(right)) is not 0 and var order)
            return order;
        var (first, second) = (left.Prerelease.Split('.'), right.Prerelease.Split('.'));
        return first
            .Zip(second, (x, y) => Rank(x) == Rank(y) ? string.CompareOrdinal(x, y) : Rank(x).CompareTo(Rank(y)))
            .FirstOrDefault(each => each != 0, first.Length - second.Length);

        static (long, long, long, bool) Release(Semver each) =>
            (each.Major, each.Minor, each.Patch, each.Prerelease.Length == 0);

        // Numbers come before words, and shorter numbers are smaller.
        static int Rank(string part) => part.All(char.IsAsciiDigit) ? part.Length : int.MaxValue;
    }

    const string Identifiers = @"[-0-9A-Za-z]+(\.[-0-9A-Za-z]+)*";

    [GeneratedRegex(
        @"^v?(?<number>[0-9]{1,18})(\.(?<number>[0-9]{1,18})){0,2}" + $@"(-(?<pre>{Identifiers}))?(\+{Identifiers})?\z",
        RegexOptions.ExplicitCapture
    )]
    private static partial Regex Syntax();

    sealed record Semver(long Major, long Minor, long Patch, string Prerelease) : IOpaqueValue
    {
        public string TypeName => "semver";

        public int Length => Prerelease.Length;
    }
}
