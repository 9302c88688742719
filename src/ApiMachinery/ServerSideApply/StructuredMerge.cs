using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.ServerSideApply;

/// <summary>Merges an applied configuration into a live object, and prunes what the manager no longer applies.</summary>
static class StructuredMerge
{
    /// <summary>The fields that applying a value claims.</summary>
    public static FieldSet FieldsOf(JsonNode? value, Schema schema)
    {
        var parts = new FieldSet.Builder((value as JsonObject)?.Count ?? (value as JsonArray)?.Count ?? 0);
        if (schema.HasGranularFields() && value is JsonObject fields)
            foreach (var (name, field) in fields)
                parts.Add(PathElement.Field(name), OfField(name, field));
        else if (schema.HasGranularItems() && value is JsonArray items)
            foreach (var item in items)
                parts.Add(PathElement.Item(item, schema), FieldsOf(item, schema.OfItems()).WithMember(true));
        else
            return FieldSet.Leaf;
        return parts.Build(false);

        FieldSet OfField(string name, JsonNode? field)
        {
            var set = FieldsOf(field, schema.OfField(name));
            return field is JsonObject { Count: 0 } || !schema.Fields.ContainsKey(name) ? set.WithMember(true) : set;
        }
    }

    public static JsonObject Merge(JsonObject live, JsonObject applied, Schema schema)
    {
        var merged = new JsonObject();
        foreach (var (name, value) in live)
            merged[name] = applied.TryGetPropertyValue(name, out var wanted)
                ? MergeValue(value, wanted, schema.OfField(name))
                : value?.DeepClone();
        foreach (var (name, wanted) in applied)
            if (!live.ContainsKey(name))
                merged[name] = wanted?.DeepClone();
        return merged;
    }

    /// <summary>Removes what the manager applied last time and nobody owns now, with the parents that this empties.</summary>
    /// <param name="owned">By all managers, with what this one applies now.</param>
    public static JsonObject Prune(JsonObject merged, FieldSet lastApplied, FieldSet owned, Schema schema)
    {
        var (all, last) = (Present(merged), lastApplied.WithParentFields(schema));
        var wanted = FieldSet.Union(Present(Remove(merged, last, schema)), owned.WithParentFields(schema));
        var surviving = Present(Remove(merged, all.Except(wanted), schema));
        return Remove(merged, all.Except(surviving).Intersect(last), schema) as JsonObject ?? [];

        FieldSet Present(JsonNode? value) => FieldsOf(value, schema).WithParentFields(schema);
    }

    // An applied null does not clear a granular value: its parts may have other owners.
    static JsonNode? MergeValue(JsonNode? live, JsonNode? applied, Schema schema) =>
        (live, applied) switch
        {
            (JsonObject { Count: > 0 } fields, JsonObject or null) when schema.HasGranularFields() => Merge(
                fields,
                applied as JsonObject ?? [],
                schema
            ),
            (JsonArray { Count: > 0 } items, JsonArray or null) when schema.HasGranularItems() => MergeItems(
                items,
                applied as JsonArray ?? [],
                schema
            ),
            _ => applied?.DeepClone(),
        };

    /// <summary>Applied elements take the applied order. The others keep their places between them.</summary>
    static JsonArray MergeItems(JsonArray live, JsonArray applied, Schema schema)
    {
        var liveKeys = live.Select(item => PathElement.Item(item, schema)).ToList();
        var liveByKey = liveKeys.Zip(live).ToLookup(each => each.First, each => each.Second);
        var keys = applied.Select(item => PathElement.Item(item, schema)).ToList();
        var (appliedKeys, done) = (keys.ToHashSet(), new HashSet<PathElement>());
        var shared = new Queue<PathElement>(keys.Where(liveByKey.Contains));
        var merged = new JsonArray();
        var next = 0;
        for (var i = 0; i < applied.Count; i++)
        {
            var (key, item) = (keys[i], applied[i]);
            // Advance to the live element that is merged next.
            for (; next < live.Count; next++)
            {
                if (!appliedKeys.Contains(liveKeys[next]))
                    merged.Add(live[next]?.DeepClone());
                else if (!shared.TryPeek(out var awaited) || awaited == liveKeys[next])
                    break;
            }

            if (next < live.Count && (liveKeys[next] == key || done.Contains(liveKeys[next])))
                next++;
            if (liveByKey.Contains(key))
                shared.Dequeue();
            done.Add(key);
            // Live duplicates of a key are replaced, not merged.
            merged.Add(MergeValue(liveByKey[key].ToList() is [var only] ? only : null, item, schema.OfItems()));
        }

        for (; next < live.Count; next++)
            if (!appliedKeys.Contains(liveKeys[next]))
                merged.Add(live[next]?.DeepClone());
        return merged;
    }

    /// <summary>An object or list that loses all its parts becomes null.</summary>
    static JsonNode? Remove(JsonNode? value, FieldSet unwanted, Schema schema)
    {
        if (unwanted.HasChildren && schema.HasGranularFields() && value is JsonObject fields)
        {
            var kept = new JsonObject();
            foreach (var (name, field) in fields)
                if (unwanted[PathElement.Field(name)] is { IsMember: false } below)
                    kept[name] = Remove(field, below, schema.OfField(name));
            return kept.Count > 0 ? kept : null;
        }

        if (unwanted.HasChildren && schema.HasGranularItems() && value is JsonArray items)
        {
            var kept = new JsonArray();
            foreach (var item in items)
                if (unwanted[PathElement.Item(item, schema)] is { IsMember: false } below)
                    kept.Add(Remove(item, below, schema.OfItems()));
            return kept.Count > 0 ? kept : null;
        }

        return value?.DeepClone();
    }
}
