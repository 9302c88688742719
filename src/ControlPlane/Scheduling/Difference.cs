using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Contracts;
using Orchestrator.Manifests.Merging;
using Orchestrator.Model;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;

namespace Orchestrator.ControlPlane.Scheduling;

/// <summary>What is different after what was foreseen: the fields of what was asked for. Pure.</summary>
static class Difference
{
    /// <summary>Fields that every write changes.</summary>
    static readonly string[] Bookkeeping = ["resourceVersion", "generation", "creationTimestamp", "uid"];

    /// <summary>Values go to a terminal, not into HTML: quotes and angle brackets need no Unicode escapes.</summary>
    static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static IEnumerable<FieldChange> OfFields(Resource? before, Resource after)
    {
        var name = $"{after.Kind.ToLowerInvariant()}/{after.Name}";
        if (before is null) return [new FieldChange { Object = name, After = "created" }];
        return Fields(JsonNode.Parse(ModelJson.Encode(Own(before))), JsonNode.Parse(ModelJson.Encode(Own(after))), "").Where(each => !each.Path.StartsWith("status", StringComparison.Ordinal))
            .Select(each => after is Secret && each.Path.StartsWith("data", StringComparison.Ordinal) ? (each.Path, Before: each.Before is null ? null : "*** (before)", After: each.After is null ? null : "*** (after)") : each)
            .Select(each => new FieldChange { Object = name, Path = each.Path, Before = each.Before ?? "", After = each.After ?? "" });
    }

    // Without the manifest that is remembered in it: that repeats the fields, also those of a Secret.
    static Resource Own(Resource resource) => resource with { Metadata = resource.Metadata with { Annotations = resource.Metadata.Annotations.Where(each => each.Key != Apply.LastApplied).ToDictionary() } };

    static IEnumerable<(string Path, string? Before, string? After)> Fields(JsonNode? before, JsonNode? after, string path)
    {
        if (JsonNode.DeepEquals(before, after)) yield break;
        if (before is JsonObject left && after is JsonObject right)
        {
            foreach (var name in left.Select(each => each.Key).Union(right.Select(each => each.Key)).Where(name => !Bookkeeping.Contains(name)))
                foreach (var each in Fields(left[name], right[name], path.Length == 0 ? name : $"{path}.{name}")) yield return each;
        }
        else if (before is JsonArray old && after is JsonArray fresh && old.Count == fresh.Count)
        {
            for (var i = 0; i < old.Count; i++)
                foreach (var each in Fields(old[i], fresh[i], $"{path}[{i}]")) yield return each;
        }
        else yield return (path, before?.ToJsonString(Readable), after?.ToJsonString(Readable));
    }
}
