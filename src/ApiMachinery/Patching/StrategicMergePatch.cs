using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.Patching;

/// <summary>Strategic merge patches: merge patches in which the schema says which lists merge, and by which key.</summary>
public sealed class StrategicMergePatch
{
    /// <summary>
    /// A patch may name one list element many times, and each time copies the element. The limit is the size of a
    /// request body, which keeps the time linear.
    /// </summary>
    public const int MaxRemergedBytes = 3 * 1024 * 1024;

    internal const string Directive = "$patch";
    internal const string SetOrder = "$setElementOrder";
    const string RetainKeys = "$retainKeys";
    const string DeleteFromList = "$deleteFromPrimitiveList";
    const string Value = "$value";

    readonly bool _isComputed;
    long _remergedBytes;

    StrategicMergePatch(bool isComputed) => _isComputed = isComputed;

    public static JsonObject Apply(JsonObject target, JsonNode? patch, Schema schema)
    {
        JsonValues.RequireReadable(patch);
        return (patch ?? new JsonObject()) is JsonObject fields
            ? new StrategicMergePatch(isComputed: false).MergeObject(target, fields, MergeRule.Of(schema))
            : throw ApiException.BadRequest("error decoding patch: a strategic merge patch must be a JSON object");
    }

    /// <summary>
    /// For a <see cref="ThreeWayPatch"/>. A manifest's nulls and names such as <c>$patch</c> may be data, so unlike a
    /// client's patch it can use <see cref="Literal"/> and <see cref="Escape"/>.
    /// </summary>
    internal static JsonObject ApplyComputed(JsonObject target, JsonObject patch, MergeRule rule) =>
        new StrategicMergePatch(isComputed: true).MergeObject(target, patch, rule);

    /// <summary>Sets a field to exactly this value.</summary>
    internal static JsonNode Literal(JsonNode? value) =>
        value is JsonValue ? value : new JsonObject { [Value] = value };

    internal static string Escape(string name) => name.StartsWith('$') ? $"${name}" : name;

    string Unescape(string name) => _isComputed && name.StartsWith('$') ? name[1..] : name;

    JsonObject MergeObject(JsonObject live, JsonObject patch, MergeRule rule)
    {
        if (patch.TryGetPropertyValue(Directive, out var directive))
            return JsonValues.TextOf(directive) switch
            {
                "replace" => ToObject(patch.Where(each => each.Key != Directive)),
                "delete" => [],
                _ => throw UnknownDirective(directive),
            };

        var retained = RetainedKeys(patch);
        var merged = live.Where(each => retained?.Contains(each.Key) != false).ToDictionary();
        foreach (var (key, order) in patch)
            if (TargetOf(key, SetOrder) is { } name)
                MergeInOrder(merged, patch, rule.Child(name), AsList(order, key));
        foreach (var (name, change) in patch)
            if (name != RetainKeys && !IsListDirective(name) && !patch.ContainsKey($"{SetOrder}/{name}"))
                MergeField(merged, rule.Child(Unescape(name)), change);
        foreach (var (key, unwanted) in patch)
            if (TargetOf(key, DeleteFromList) is { } name)
                DeleteScalars(merged, name, AsList(unwanted, key));
        return ToObject(merged);
    }

    void MergeField(Dictionary<string, JsonNode?> merged, MergeRule field, JsonNode? change)
    {
        var name = field.Name;
        switch (merged.GetValueOrDefault(name), change)
        {
            case (_, null):
                merged.Remove(name);
                break;
            case (_, JsonObject literal) when _isComputed && literal.TryGetPropertyValue(Value, out var value):
                merged[name] = value;
                break;
            case (JsonObject live, JsonObject patch):
                var replaces = field.Field.PatchStrategy.HasFlag(PatchStrategy.Replace);
                merged[name] = replaces ? patch : MergeObject(live, patch, field);
                break;
            case (JsonArray live, JsonArray patch):
                merged[name] = ToArray(MergeList(live, patch, field).Elements);
                break;
            default:
                var added = JsonValues.WithoutNulls(change);
                if (HasDirective(added))
                    merged.Remove(name);
                else
                    merged[name] = WithoutDirectives(added);
                break;
        }
    }

    void MergeInOrder(Dictionary<string, JsonNode?> merged, JsonObject patch, MergeRule field, JsonArray wanted)
    {
        var live = merged.TryGetValue(field.Name, out var value) ? AsList(value, field.Name) : null;
        var changes = patch.TryGetPropertyValue(field.Name, out value) ? AsList(value, field.Name) : null;
        if (live is null && changes is null)
            return;
        RequireOneElementType(field.Name, [.. live ?? [], .. changes ?? []]);
        var order = field.Order();
        order.RequireSubsequence((changes ?? []).Where(each => !HasDirective(each)), wanted);
        var list =
            changes is null ? new MergedList(live!, live!) // one of them exists
            : live is null ? new MergedList((JsonArray)WithoutDirectives(changes)!, []) // a list stays a list
            : MergeList(live, changes, field);
        merged[field.Name] = ToArray(order.Arrange(list.Elements, wanted, list.LiveOrder));
    }

    MergedList MergeList(JsonArray live, JsonArray patch, MergeRule field)
    {
        if (!field.MergesElements)
            return new(patch, live);
        RequireOneElementType(field.Name, [.. live, .. patch]);
        var order = field.Order();
        if (!field.HasKey)
            return new(order.Arrange(live.Concat(patch).DistinctBy(order.KeyOf), patch, live), live);

        var (deleted, replaces) = (new HashSet<string>(), false);
        foreach (var element in patch.Where(HasDirective))
        {
            var directive = JsonValues.Field(element, Directive);
            if (JsonValues.TextOf(directive) == "delete")
                deleted.Add(order.KeyOf(element));
            else if (JsonValues.TextOf(directive) == "replace")
                replaces = true;
            else
                throw UnknownDirective(directive);
        }

        var changes = patch.Where(each => !HasDirective(each)).ToList();
        if (replaces)
            return new(order.Arrange(changes, [], changes), live);
        var kept = live.Where(each => !deleted.Contains(order.KeyOf(each))).ToList();
        var elements = MergeElements(kept, changes, order, field.Element);
        // Kubernetes edits the live list in place, so added elements take the live positions that deletions freed.
        return new(order.Arrange(elements, changes, kept), elements.Take(live.Count));
    }

    List<JsonNode?> MergeElements(List<JsonNode?> live, List<JsonNode?> changes, ElementOrder order, MergeRule rule)
    {
        var elements = live.ToList();
        var positions = order.Positions(live);
        var seen = new HashSet<string>();
        foreach (var change in changes)
        {
            var key = order.KeyOf(change);
            if (!seen.Add(key) && (_remergedBytes += JsonValues.SizeOf(elements[positions[key]])) > MaxRemergedBytes)
                throw new ApiException(422, "Invalid", $"the patch repeats the list element {key} too often");
            if (positions.TryGetValue(key, out var index))
                elements[index] = MergeObject((JsonObject)elements[index]!, (JsonObject)change!, rule); // both have keys
            else
            {
                positions[key] = elements.Count;
                elements.Add(change);
            }
        }
        return elements;
    }

    static void DeleteScalars(Dictionary<string, JsonNode?> merged, string name, JsonArray unwanted)
    {
        if (merged.GetValueOrDefault(name) is not JsonArray live)
            return;
        RequireOneElementType(name, [.. live, .. unwanted]);
        var order = new ElementOrder(name, mergeKey: null);
        var keys = order.Positions(unwanted);
        merged[name] = ToArray(live.Where(each => !keys.ContainsKey(order.KeyOf(each))));
    }

    /// <summary>Null if all fields are retained.</summary>
    static HashSet<string?>? RetainedKeys(JsonObject patch)
    {
        if (!patch.TryGetPropertyValue(RetainKeys, out var list))
            return null;
        var retained = AsList(list, RetainKeys).Select(JsonValues.TextOf).ToHashSet();
        foreach (var (name, value) in patch)
            if (value is not null && name != RetainKeys && !IsListDirective(name) && !retained.Contains(name))
                throw ApiException.BadRequest($"invalid patch format of retainKeys: {name} is set but not retained");
        return retained;
    }

    static void RequireOneElementType(string field, List<JsonNode?> elements)
    {
        if (elements is [JsonArray, ..])
            throw new ApiException(422, "Invalid", $"{field}: lists of lists are not supported");
        var kinds = elements
            .Select(JsonValues.KindOf)
            .Select(kind => kind == JsonValueKind.False ? JsonValueKind.True : kind);
        if (elements.Contains(null) || kinds.Distinct().Count() > 1)
            throw ApiException.BadRequest($"{field}: list elements must have one type and may not be null");
    }

    /// <summary>Where there is nothing to merge with, an object with a directive stands for nothing.</summary>
    static JsonNode? WithoutDirectives(JsonNode? node) =>
        node switch
        {
            JsonObject fields => ToObject(
                fields
                    .Where(each => !HasDirective(each.Value))
                    .Select(each => KeyValuePair.Create(each.Key, WithoutDirectives(each.Value)))
            ),
            JsonArray items => ToArray(items.Where(each => !HasDirective(each)).Select(WithoutDirectives)),
            _ => node,
        };

    /// <summary>The field that a key such as <c>$setElementOrder/ports</c> is about.</summary>
    static string? TargetOf(string key, string directive)
    {
        if (!key.StartsWith(directive, StringComparison.Ordinal))
            return null;
        return key[directive.Length..] is ['/', .. var name]
            ? name
            : throw ApiException.BadRequest($"invalid patch format of {key}: expected {directive}/FIELD");
    }

    static bool IsListDirective(string key) => (TargetOf(key, SetOrder) ?? TargetOf(key, DeleteFromList)) is not null;

    internal static bool HasDirective(JsonNode? node) => node is JsonObject fields && fields.ContainsKey(Directive);

    static JsonArray AsList(JsonNode? node, string name) =>
        node as JsonArray ?? throw ApiException.BadRequest($"invalid patch format: {name} is not a list");

    static ApiException UnknownDirective(JsonNode? directive) =>
        ApiException.BadRequest($"unknown patch type: {JsonValues.Canonical(directive)}; use replace or delete");

    static JsonObject ToObject(IEnumerable<KeyValuePair<string, JsonNode?>> fields) =>
        new(fields.Select(each => KeyValuePair.Create(each.Key, Detached(each.Value))));

    static JsonArray ToArray(IEnumerable<JsonNode?> elements) => new([.. elements.Select(Detached)]);

    // A node with a parent belongs to an input; one without was made here.
    static JsonNode? Detached(JsonNode? node) => node?.Parent is null ? node : node.DeepClone();

    /// <param name="LiveOrder">What places the elements that <c>$setElementOrder</c> does not name.</param>
    readonly record struct MergedList(IEnumerable<JsonNode?> Elements, IEnumerable<JsonNode?> LiveOrder);
}
