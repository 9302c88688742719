using System.Text.Json;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Meta;

/// <summary>Names a kind as quotas and metrics APIs do: <c>pods</c>, <c>deployments.apps</c>.</summary>
public static class GroupResources
{
    public static string Of(ClusterState state, string apiVersion, string kind)
    {
        if (apiVersion.Split('/') is not [var group, _])
            return Plural(kind);
        var suffix = $".{group}";
        var definition = state
            .All<Unstructured>(Crds.StorageName)
            .FirstOrDefault(crd => crd.Name.EndsWith(suffix, StringComparison.Ordinal) && Defines(crd, group, kind));
        return definition?.Name ?? Plural(kind) + suffix;
    }

    static bool Defines(Unstructured crd, string group, string kind) =>
        Below(crd.Field("spec"), "group")?.ToString() == group
        && Below(Below(crd.Field("spec"), "names"), "kind")?.ToString() == kind;

    static JsonElement? Below(JsonElement? parent, string name) =>
        parent is { ValueKind: JsonValueKind.Object } map && map.TryGetProperty(name, out var value) ? value : null;

    // Every built-in kind follows these rules; a test compares them with the registry.
    static string Plural(string kind) =>
        kind.ToLowerInvariant() switch
        {
            "endpoints" => "endpoints",
            [.., 's'] name => $"{name}es",
            [.., not 'a', 'y'] name => $"{name[..^1]}ies",
            var name => $"{name}s",
        };
}
