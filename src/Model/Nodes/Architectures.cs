namespace Orchestrator.Model.Nodes;

/// <summary>CPU architectures, as images and the label of nodes name them: amd64, arm64.</summary>
public static class Architectures
{
    public const string Label = "kubernetes.io/arch";

    /// <summary>Null for a node that no agent has registered.</summary>
    public static string? Architecture(this Node node) =>
        node.Status.NodeInfo?.Architecture is [_, ..] reported
            ? reported
            : node.Metadata.Labels.GetValueOrDefault(Label);

    /// <summary>Each once, sorted.</summary>
    public static List<string> Of(IEnumerable<Node> nodes) =>
        [.. nodes.Select(Architecture).OfType<string>().Distinct().Order(StringComparer.Ordinal)];

    /// <summary>Also accepts the names of <c>uname -m</c>.</summary>
    public static string Normalize(string name) =>
        name switch
        {
            "x86_64" or "x86-64" => "amd64",
            "aarch64" => "arm64",
            _ => name,
        };

    /// <summary>Reads <c>[linux/]ARCHITECTURE[/VARIANT]</c>.</summary>
    /// <returns>Empty for "linux", which means any; null if it is no Linux platform.</returns>
    public static string? OfPlatform(string platform) =>
        platform.Trim().ToLowerInvariant().Split('/') switch
        {
            ["" or "linux"] => "",
            var parts when !parts.All(IsWord) => null,
            [var only] => Normalize(only),
            ["linux", var name, .. { Length: < 2 }] => Normalize(name),
            _ => null,
        };

    /// <summary>As <c>--platform</c> takes them.</summary>
    public static string ToPlatforms(IEnumerable<string> architectures) =>
        string.Join(',', architectures.Select(each => $"linux/{each}"));

    static bool IsWord(string text) =>
        text.Length is > 0 and <= 16 && text.All(each => char.IsAsciiLetterOrDigit(each) || each is '_' or '-' or '.');
}
