using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.ServerSideApply;

/// <summary>How two versions of a value differ. List elements that share a key count as one atomic element.</summary>
/// <param name="Written">Added or modified.</param>
readonly record struct FieldChanges(FieldSet Written, FieldSet Removed)
{
    static FieldChanges None => new(FieldSet.Empty, FieldSet.Empty);

    static FieldChanges Modified => new(FieldSet.Leaf, FieldSet.Empty);

    public static FieldChanges Between(JsonNode? before, JsonNode? after, Schema schema)
    {
        if (JsonValues.Equal(before, after))
            return None;
        if (schema.HasGranularFields() && (before is JsonObject { Count: > 0 } || after is JsonObject { Count: > 0 }))
        {
            var changesType = before is JsonValue or JsonArray || after is JsonValue or JsonArray;
            return OfFields(before as JsonObject ?? [], after as JsonObject ?? [], schema, changesType);
        }
        if (schema.HasGranularItems() && (before is JsonArray { Count: > 0 } || after is JsonArray { Count: > 0 }))
            return OfItems(before as JsonArray ?? [], after as JsonArray ?? [], schema);
        return Modified;
    }

    public FieldChanges ExceptSubtrees(FieldSet ignored) =>
        new(Written.ExceptSubtrees(ignored), Removed.ExceptSubtrees(ignored));

    static FieldChanges OfFields(JsonObject before, JsonObject after, Schema schema, bool isWritten)
    {
        var (written, removed) = (new FieldSet.Builder(), new FieldSet.Builder());
        for (var i = 0; i < after.Count; i++)
        {
            var (name, value) = after.GetAt(i);
            var changes = before.TryGetPropertyValue(name, out var old)
                ? Between(old, value, schema.OfField(name))
                : new(Everything(value, schema.OfField(name)), FieldSet.Empty);
            var element = PathElement.Field(name);
            written.Add(element, changes.Written);
            removed.Add(element, changes.Removed);
        }
        for (var i = 0; i < before.Count; i++)
            if (before.GetAt(i) is var (name, old) && !after.ContainsKey(name))
                removed.Add(PathElement.Field(name), Everything(old, schema.OfField(name)));
        return new(written.Build(isWritten), removed.Build(false));
    }

    static FieldChanges OfItems(JsonArray before, JsonArray after, Schema schema)
    {
        if (before.Count == 0)
            return new(Everything(after, schema).WithMember(false), FieldSet.Empty);
        var (written, removed) = (new FieldSet.Builder(), new FieldSet.Builder());
        var (old, current) = (PathElement.ItemsOf(before, schema), PathElement.ItemsOf(after, schema));
        foreach (var key in old.Concat(current).Select(group => group.Key).Distinct())
        {
            var changes = OfKey([.. old[key]], [.. current[key]], schema.OfItems());
            written.Add(key, changes.Written);
            removed.Add(key, changes.Removed);
        }
        return new(written.Build(false), removed.Build(false));
    }

    static FieldChanges OfKey(JsonNode?[] before, JsonNode?[] after, Schema schema) =>
        (before, after) switch
        {
            ([var old], [var current]) => Between(old, current, schema),
            ([_, _, ..], [_, _, ..]) => before.Length == after.Length
            && before.Zip(after).All(pair => JsonValues.Equal(pair.First, pair.Second))
                ? None
                : Modified,
            _ => new(EverythingOfKey(after, schema), EverythingOfKey(before, schema)),
        };

    /// <summary>A value and all its parts.</summary>
    static FieldSet Everything(JsonNode? value, Schema schema)
    {
        var parts = new FieldSet.Builder((value as JsonObject)?.Count ?? (value as JsonArray)?.Count ?? 0);
        if (value is JsonObject fields && schema.HasGranularFields())
        {
            for (var i = 0; i < fields.Count; i++)
            {
                var (name, field) = fields.GetAt(i);
                parts.Add(PathElement.Field(name), Everything(field, schema.OfField(name)));
            }
        }
        else if (value is JsonArray items && schema.HasGranularItems())
        {
            for (var i = 0; i < items.Count; i++)
                parts.Add(PathElement.Item(items[i], schema), Everything(items[i], schema.OfItems()));
        }

        return parts.Build(true);
    }

    static FieldSet EverythingOfKey(JsonNode?[] items, Schema schema) =>
        items switch
        {
            [] => FieldSet.Empty,
            [var item] => Everything(item, schema),
            _ => FieldSet.Leaf,
        };
}
