using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Records;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model.Meta;
using static Orchestrator.ApiMachinery.Patching.StrategicMergePatch;

namespace Orchestrator.ApiMachinery.Patching;

/// <summary>
/// Computes the strategic merge patch of <c>orch apply</c>: it sets what the manifest has, and deletes what only the
/// last applied manifest had. The order of the result feeds template hashes, so it must stay as released: maps keep
/// the live order, and lists get the manifest's, followed by the elements that others added.
/// </summary>
public static class ThreeWayPatch
{
    /// <param name="last">Null if the object was never applied.</param>
    /// <param name="record">Null for a custom resource, whose lists are replaced whole, as by kubectl.</param>
    public static JsonObject Apply(JsonNode? last, JsonObject manifest, JsonObject live, FieldType? record) =>
        Apply(
            last,
            manifest,
            live,
            MergeRule.Of(record ?? FieldTable.Of(typeof(Unstructured), UpstreamSchemas.Schemaless))
        );

    static JsonObject Apply(JsonNode? last, JsonObject manifest, JsonObject live, MergeRule rule) =>
        ApplyComputed(live, Create(last, manifest, live, rule), rule);

    static JsonObject Create(JsonNode? last, JsonObject manifest, JsonObject live, MergeRule rule)
    {
        var patch = new JsonObject();
        foreach (var (name, value) in manifest)
        {
            var before = JsonValues.Field(last, name);
            if ((value, live[name]) is (JsonObject wanted, JsonObject present))
                patch[Escape(name)] = Create(before, wanted, present, rule.Child(name));
            else if (
                (value, live[name]) is (JsonArray items, JsonArray had)
                && rule.Child(name) is { Keys: { } keys } list
            )
                AddList(patch, before as JsonArray, items, had, list, keys);
            else
                patch[Escape(name)] = Literal(value?.DeepClone());
        }

        // Deletions come last, or a new field would take the place of a deleted one.
        foreach (var (name, _) in last as JsonObject ?? [])
            patch.TryAdd(Escape(name), null);
        return patch;
    }

    static void AddList(
        JsonObject patch,
        JsonArray? last,
        JsonArray manifest,
        JsonArray live,
        MergeRule rule,
        ElementKeys keys
    )
    {
        // Elements without a key, such as a chart's empty pull secret, are matched by count, or each apply would add them again.
        var replaced = live.Where(HasNoKey).Take(int.Max(manifest.Count(HasNoKey), last?.Count(HasNoKey) ?? 0));
        var isDeleted = live.Except(replaced)
            .Where(each => keys.Find(manifest, each) is null)
            .ToLookup(each => keys.Find(last, each) is not null);
        if (IsAddressable(manifest) && IsAddressable(live))
        {
            patch[rule.Name] = new JsonArray([.. Elements(Create), .. isDeleted[true].Select(Deletion)]);
            patch[$"{SetOrder}/{rule.Name}"] = new JsonArray([
                .. manifest.Concat(isDeleted[false]).Select(keys.KeysOnly),
            ]);
        }
        else
            patch[rule.Name] = Literal(
                new JsonArray([.. Elements(Apply), .. isDeleted[false].Select(each => each?.DeepClone())])
            );

        bool HasNoKey(JsonNode? element) => keys.KeyOf(element) is null or "\"\""; // an empty one is not stored

        // Keys may repeat or be absent, as with two spread constraints on one topology. Such a list is set whole.
        bool IsAddressable(JsonArray list) => list.All(each => keys.Find(list, each) == each && !HasDirective(each));

        IEnumerable<JsonNode?> Elements(Func<JsonNode?, JsonObject, JsonObject, MergeRule, JsonObject> ofExisting) =>
            manifest.Select(each =>
                (each, keys.Find(live, each)) is (JsonObject wanted, JsonObject present)
                    ? ofExisting(keys.Find(last, each), wanted, present, rule.Element)
                    : each?.DeepClone()
            );

        JsonObject Deletion(JsonNode? element)
        {
            var deletion = keys.KeysOnly(element);
            deletion[Directive] = "delete";
            return deletion;
        }
    }
}
