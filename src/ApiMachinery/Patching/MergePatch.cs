using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;

namespace Orchestrator.ApiMachinery.Patching;

/// <summary>JSON merge patches (RFC 7386). As in Kubernetes, null fields are also dropped inside arrays.</summary>
public static class MergePatch
{
    public static JsonObject Apply(JsonObject target, JsonNode? patch)
    {
        JsonValues.RequireReadable(patch);
        return patch is JsonObject fields
            ? Merge(target, fields)
            : throw ApiException.BadRequest("error decoding patch: a merge patch must be a JSON object");
    }

    /// <summary>The patch that turns one object into the other. It is empty if they are equal.</summary>
    public static JsonObject Create(JsonObject before, JsonObject after)
    {
        var patch = new JsonObject();
        foreach (var (name, value) in after)
        {
            if (before[name] is JsonObject old && value is JsonObject fields)
            {
                if (Create(old, fields) is { Count: > 0 } changes)
                    patch[name] = changes;
            }
            else if (!JsonValues.Equal(before[name], value))
                patch[name] = value?.DeepClone();
        }

        foreach (var (name, _) in before)
            if (!after.ContainsKey(name))
                patch[name] = null;
        return patch;
    }

    static JsonObject Merge(JsonObject target, JsonObject patch)
    {
        var merged = new JsonObject();
        foreach (var (name, value) in target)
        {
            if (!patch.TryGetPropertyValue(name, out var change))
                merged[name] = value?.DeepClone();
            else if (value is JsonObject fields && change is JsonObject changes)
                merged[name] = Merge(fields, changes);
            else if (change is not null)
                merged[name] = JsonValues.WithoutNulls(change);
        }

        foreach (var (name, change) in patch)
            if (change is not null && !target.ContainsKey(name))
                merged[name] = JsonValues.WithoutNulls(change);
        return merged;
    }
}
