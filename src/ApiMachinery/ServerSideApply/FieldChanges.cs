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
            return Combine(changesType, OfFields(before as JsonObject ?? [], after as JsonObject ?? [], schema));
        }
        if (schema.HasGranularItems() && (before is JsonArray { Count: > 0 } || after is JsonArray { Count: > 0 }))
            return Combine(false, OfItems(before as JsonArray ?? [], after as JsonArray ?? [], schema));
        return Modified;
    }

    public FieldChanges ExceptSubtrees(FieldSet ignored) =>
        new(Written.ExceptSubtrees(ignored), Removed.ExceptSubtrees(ignored));

    static IEnumerable<(PathElement, FieldChanges)> OfFields(JsonObject before, JsonObject after, Schema schema)
    {
        foreach (var (name, value) in after)
            yield return (
                PathElement.Field(name),
                before.TryGetPropertyValue(name, out var old)
                    ? Between(old, value, schema.OfField(name))
                    : new(Everything(value, schema.OfField(name)), FieldSet.Empty)
            );
        foreach (var (name, old) in before)
            if (!after.ContainsKey(name))
                yield return (PathElement.Field(name), new(FieldSet.Empty, Everything(old, schema.OfField(name))));
    }

    static IEnumerable<(PathElement, FieldChanges)> OfItems(JsonArray before, JsonArray after, Schema schema)
    {
        var old = before.ToLookup(item => PathElement.Item(item, schema));
        var current = after.ToLookup(item => PathElement.Item(item, schema));
        return old.Concat(current)
            .Select(group => group.Key)
            .Distinct()
            .Select(key => (key, OfKey([.. old[key]], [.. current[key]], schema.OfItems())));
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

    static FieldChanges Combine(bool isWritten, IEnumerable<(PathElement Element, FieldChanges Changes)> children)
    {
        var all = children.ToList();
        return new(
            FieldSet.Of(isWritten, all.Select(each => (each.Element, each.Changes.Written))),
            FieldSet.Of(false, all.Select(each => (each.Element, each.Changes.Removed)))
        );
    }

    /// <summary>A value and all its parts.</summary>
    static FieldSet Everything(JsonNode? value, Schema schema) =>
        value switch
        {
            JsonObject fields when schema.HasGranularFields() => FieldSet.Of(
                true,
                fields.Select(each => (PathElement.Field(each.Key), Everything(each.Value, schema.OfField(each.Key))))
            ),
            JsonArray items when schema.HasGranularItems() => FieldSet.Of(
                true,
                items
                    .GroupBy(item => PathElement.Item(item, schema))
                    .Select(group => (group.Key, EverythingOfKey([.. group], schema.OfItems())))
            ),
            _ => FieldSet.Leaf,
        };

    static FieldSet EverythingOfKey(JsonNode?[] items, Schema schema) =>
        items switch
        {
            [] => FieldSet.Empty,
            [var item] => Everything(item, schema),
            _ => FieldSet.Leaf,
        };
}
