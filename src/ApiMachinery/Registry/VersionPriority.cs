using System.Globalization;
using System.Text.RegularExpressions;

namespace Orchestrator.ApiMachinery.Registry;

/// <summary>The order in which clients prefer API versions: v2, v1, v2beta1, v1alpha1, then any other names.</summary>
public static partial class VersionPriority
{
    public static IComparer<string> Order { get; } =
        Comparer<string>.Create(
            (left, right) =>
                Rank(right).CompareTo(Rank(left)) is not 0 and var order ? order : string.CompareOrdinal(left, right)
        );

    static (int Stability, int Major, int Minor) Rank(string version)
    {
        if (Conventional().Match(version) is not { Success: true, Groups: var parts })
            return default;
        return (
            parts[2].Value switch
            {
                "alpha" => 1,
                "beta" => 2,
                _ => 3,
            },
            Number(1),
            Number(3)
        );

        int Number(int group) => parts[group].Success ? int.Parse(parts[group].Value, CultureInfo.InvariantCulture) : 0;
    }

    [GeneratedRegex("^v([0-9]{1,9})(?:(alpha|beta)([0-9]{1,9}))?$")]
    private static partial Regex Conventional();
}
