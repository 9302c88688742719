using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;

namespace Orchestrator.Model.Workloads;

/// <summary>The scale subresource of a custom resource, at the paths that its CRD names.</summary>
static class CustomScale
{
    /// <summary>Null unless its version has the subresource.</summary>
    public static Scale? Of(ClusterState state, Unstructured owner)
    {
        var crd = state.Find<Unstructured>(
            Crds.StorageName,
            "",
            GroupResources.Of(state, owner.ApiVersion, owner.Kind)
        );
        var paths = At(crd, "spec", "versions") is { ValueKind: JsonValueKind.Array } versions
            ? versions
                .EnumerateArray()
                .Where(version => owner.ApiVersion.EndsWith($"/{Below(version, "name")}", StringComparison.Ordinal))
                .Select(version => Below(version, "subresources", "scale"))
                .FirstOrDefault()
            : null;
        // A CRD may have been stored unchecked, and scaling must reach nothing but the spec.
        if ($"{Below(paths, "specReplicasPath")}".Split('.') is not ["", "spec", _, ..] path)
            return null;
        var replicas =
            At(owner, path[1..]) is { ValueKind: JsonValueKind.Number } number && number.TryGetInt32(out var read)
                ? read
                : 0;
        var selector = $"{At(owner, $"{Below(paths, "labelSelectorPath")}".Split('.')[1..])}";
        return new Scale(
            owner,
            replicas,
            LabelSelectorText.TryParse(selector, out var parsed, out _) ? parsed : new LabelSelector(),
            new PodTemplate()
        )
        {
            ReplicasPath = path[2..],
        };
    }

    /// <param name="path">Below the spec.</param>
    public static Unstructured WithReplicas(Unstructured owner, IReadOnlyList<string> path, int replicas)
    {
        var spec = owner.Field("spec") is { ValueKind: JsonValueKind.Object } stored ? JsonObject.Create(stored) : null;
        spec ??= [];
        var holder = spec;
        foreach (var name in path.SkipLast(1))
            holder = holder[name] as JsonObject ?? (JsonObject)(holder[name] = new JsonObject());
        holder[path[^1]] = replicas;
        return owner with
        {
            OtherFields = new(owner.OtherFields ?? []) { ["spec"] = JsonElement.Parse(spec.ToJsonString()) },
        };
    }

    static JsonElement? At(Unstructured? resource, params string[] path) =>
        path is [var first, .. var rest] ? Below(resource?.Field(first), rest) : null;

    static JsonElement? Below(JsonElement? parent, params string[] path) =>
        path.Aggregate(parent, (json, name) =>
            json is { ValueKind: JsonValueKind.Object } map && map.TryGetProperty(name, out var value) ? value : null
        );
}
