using System.Globalization;

namespace Orchestrator.Model.Nodes;

/// <summary>Which of a node's extended resources come from device plugins, and which devices can't be used.</summary>
public static class NodeDevices
{
    /// <summary>As <c>example.com/serial=;nvidia.com/gpu=1,3</c>.</summary>
    public const string Annotation = "scheduling.orchestrator/unavailable-devices";

    public const int MaxResources = 64,
        MaxDevices = 4096;

    /// <summary>True for a name such as <c>example.com/dongle</c>, outside the domain of Kubernetes.</summary>
    public static bool IsExtendedResource(string name) =>
        name.Split('/') is [{ Length: > 0 and <= 253 } domain, { Length: > 0 and <= 63 }]
        && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '/' or '.' or '-' or '_')
        && !domain.EndsWith("kubernetes.io", StringComparison.Ordinal)
        && !domain.StartsWith("requests.", StringComparison.Ordinal);

    /// <summary>The numbers of the unavailable devices, for each resource of a plugin.</summary>
    public static Dictionary<string, int[]> Unavailable(Node node)
    {
        Dictionary<string, int[]> found = [];
        foreach (var entry in node.Metadata.Annotations.GetValueOrDefault(Annotation)?.Split(';') ?? [])
        {
            if (entry.Split('=') is [var resource, var numbers])
                found[resource] = Numbers(numbers);
        }

        return found;
    }

    /// <summary>Reads a list such as <c>1,3</c>; empty if it is malformed or repeats a number.</summary>
    public static int[] Numbers(string text)
    {
        int[] numbers =
        [
            .. text.Split(',')
                .Select(part => int.TryParse(part, CultureInfo.InvariantCulture, out var number) ? number : -1),
        ];
        return numbers.Where(number => number >= 0).Distinct().Count() == numbers.Length ? numbers : [];
    }
}
