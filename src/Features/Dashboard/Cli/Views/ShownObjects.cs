using System.Text.Json.Nodes;
using Orchestrator.Manifests.Merging;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Cli.Dashboard.Views;

/// <summary>Objects as the page gets them. Every object passes here, so no value of a Secret reaches a browser.</summary>
static class ShownObjects
{
    const string Hidden = "(hidden)";

    static readonly string[] Bookkeeping = ["resourceVersion", "generation", "uid", "creationTimestamp", "changeIndex"];

    public static JsonObject Whole(Resource resource) => Shown(SourceForm.JsonOf(resource), earlier: null);

    /// <summary>Two versions of an object without what the cluster writes, to be compared. Null stays null.</summary>
    public static (JsonObject? Before, JsonObject? After) Specs(JsonObject? before, JsonObject? after) =>
        (before is null ? null : Spec(Shown(before, null)), after is null ? null : Spec(Shown(after, before)));

    static JsonObject Shown(JsonObject source, JsonObject? earlier)
    {
        var json = source.DeepClone().AsObject();
        (json["metadata"] as JsonObject)?.Remove("managedFields");
        RemoveAnnotation(json, Apply.LastApplied);
        if ((string?)json["kind"] != Secret.KindName || (string?)json["apiVersion"] != "v1")
            return json;
        Mask(json["data"], earlier?["data"]);
        Mask(json["stringData"], earlier?["stringData"]);

        // Deployment tools copy the whole manifest into an annotation, each under its own name.
        Mask(json["metadata"]?["annotations"], earlier?["metadata"]?["annotations"]);
        return json;
    }

    static void Mask(JsonNode? values, JsonNode? earlier)
    {
        if (values is not JsonObject map)
            return;
        foreach (var (key, value) in map.ToList())
            map[key] = earlier?[key] is { } old && !JsonNode.DeepEquals(old, value) ? "(hidden, changed)" : Hidden;
    }

    static JsonObject Spec(JsonObject json)
    {
        json.Remove("status");
        foreach (var field in Bookkeeping)
            (json["metadata"] as JsonObject)?.Remove(field);
        RemoveAnnotation(json, RolloutAnnotations.Revision);
        return json;
    }

    static void RemoveAnnotation(JsonObject json, string name)
    {
        if (json["metadata"] is JsonObject metadata && metadata["annotations"] is JsonObject annotations)
        {
            annotations.Remove(name);
            if (annotations.Count == 0)
                metadata.Remove("annotations");
        }
    }
}
