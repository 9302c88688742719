using System.Text.RegularExpressions;

namespace Orchestrator.Provisioning;

/// <summary>A Debian package, by the fields of its control file.</summary>
public sealed record Package(string File, string Name, string Version, string Architecture);

/// <summary>The packages of one version, for any number of architectures.</summary>
public sealed partial record PackageSet(IReadOnlyList<Package> Packages)
{
    public static IReadOnlyList<string> Names { get; } = ["orun", "orch", "orchd"];

    public string Version => Packages[0].Version;

    public IEnumerable<Package> For(Host host) => Packages.Where(each => each.Architecture == host.Facts.Architecture);

    /// <summary>Debian's order of upstream versions (deb-version(7)); ours have no epoch.</summary>
    public static int Compare(string left, string right) =>
        Parts()
            .Matches(left)
            .Zip(Parts().Matches(right), (a, b) => Key(a).AsSpan().SequenceCompareTo(Key(b)))
            .FirstOrDefault(order => order != 0);

    internal IEnumerable<string> ProblemsFor(Host host)
    {
        if (host.Facts.Architecture.Length == 0 || host.Facts.IsUnpackaged)
            yield return host.Problem("does not use Debian packages; run install.sh from the archive there");
        else if (Names.Except(For(host).Select(each => each.Name)).ToList() is [_, ..] missing)
            yield return host.Problem(
                $"--packages has no {string.Join(", ", missing)} for its architecture, {host.Facts.Architecture}"
            );
    }

    static int[] Key(Match part) =>
        [
            .. part.Groups[1]
                .Value.Select(each =>
                    each == '~' ? -1
                    : char.IsAsciiLetter(each) ? each
                    : each + 256
                ),
            0,
            part.Groups[2].Length,
            .. part.Groups[2].Value,
        ];

    [GeneratedRegex("([^0-9]*)0*([0-9]*)")]
    private static partial Regex Parts();
}
