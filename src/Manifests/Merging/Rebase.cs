using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.ApiMachinery.Records;
using Orchestrator.Manifests.Text;
using Orchestrator.Model;
using Orchestrator.Model.Meta;

namespace Orchestrator.Manifests.Merging;

/// <summary>
/// Puts what somebody has changed in an object onto what others have made of it meanwhile: each field is as the one who changed it has it. Lists whose schema names a merge key are merged element by
/// element as long as each has a key of its own, others are one value. What the editor has left alone keeps its stored form, and fields that no record declares are merged like the others.
/// </summary>
public sealed class Rebase
{
    readonly List<(string Path, string? Theirs)> _contested = [];

    Rebase()
    {
    }

    /// <param name="live">The object as it is now.</param>
    /// <param name="before">As it was when it was read.</param>
    /// <param name="after">As somebody wants it who has read that.</param>
    /// <returns>The live object with the changes; and the fields that both sides have changed, with what others have made of them (null for gone): there, too, it is as is wanted.</returns>
    public static (Resource Merged, IReadOnlyList<(string Path, string? Theirs)> Contested) Onto(Resource live, Resource before, Resource after)
    {
        var (rebase, schema) = (new Rebase(), FieldTable.Of(live));
        var merged = rebase.Merge(Json(before), Json(after), Json(live), schema, keys: null, "");
        return ((Resource)merged.Deserialize(schema.Stored)!, rebase._contested); // all three are objects
    }

    // The revision that was read is no change of anybody's.
    static JsonNode? Json(Resource resource) => JsonNode.Parse(ModelJson.Encode(resource with { Metadata = resource.Metadata.Unversioned() }));

    JsonNode? Merge(JsonNode? before, JsonNode? after, JsonNode? live, FieldType? schema, ElementKeys? keys, string path)
    {
        if (JsonNode.DeepEquals(before, after)) return live?.DeepClone();
        switch (after, live)
        {
            case (JsonObject wanted, JsonObject present):
                return MergeObject(before as JsonObject, wanted, present, schema, path);
            case (JsonArray wanted, JsonArray present) when keys is not null && keys.AreUnique(before as JsonArray) && keys.AreUnique(wanted) && keys.AreUnique(present):
                return MergeList(before as JsonArray, wanted, present, keys, path);
            default:
                if (!JsonNode.DeepEquals(before, live) && !JsonNode.DeepEquals(after, live)) _contested.Add((path, live?.ToJsonString()));
                return after?.DeepClone();
        }
    }

    JsonObject MergeObject(JsonObject? before, JsonObject after, JsonObject live, FieldType? schema, string path)
    {
        var merged = new JsonObject();
        foreach (var name in live.Concat(after).Select(field => field.Key).Distinct())
        {
            var field = schema?.Find(name);
            var type = schema?.Shape == FieldShape.Map ? schema.Element : field?.Type;
            var value = field is { IsSystemWritten: true }
                ? live[name]?.DeepClone()
                : Merge(before?[name], after[name], live[name], type, ElementKeys.Of(field), FieldPath.Below(path, name));
            if (value is not null) merged[name] = value;
        }

        return merged;
    }

    JsonArray MergeList(JsonArray? before, JsonArray after, JsonArray live, ElementKeys keys, string path)
    {
        var merged = new JsonArray();
        foreach (var item in InOrder(before ?? [], after, live, keys))
        {
            if (Merge(keys.Find(before, item), keys.Find(after, item), keys.Find(live, item), keys.Element, keys: null, $"{path}[{keys.NameOf(item)}]") is { } value) merged.Add(value);
        }

        return merged;
    }

    // Elements may build on those in front of them, as init containers and variables do: others' keep their places, and new ones come behind what they were put behind. Who has changed the order has it.
    static List<JsonNode?> InOrder(JsonArray before, JsonArray after, JsonArray live, ElementKeys keys)
    {
        var kept = after.Where(item => keys.Find(before, item) is not null);
        if (!kept.SequenceEqual(before.Select(item => keys.Find(after, item)).Where(static item => item is not null))) return [.. after, .. live.Where(item => keys.Find(after, item) is null)];
        List<JsonNode?> order = [.. live];
        for (var i = 0; i < after.Count; i++)
        {
            if (keys.Find(live, after[i]) is null) order.Insert(i == 0 ? 0 : 1 + order.LastIndexOf(keys.Find(live, after[i - 1]) ?? after[i - 1]), after[i]);
        }

        return order;
    }
}
