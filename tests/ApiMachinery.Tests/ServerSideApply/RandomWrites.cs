using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.Tests.ServerSideApply;

/// <summary>Writes of every verb by a few managers, derived from random objects.</summary>
sealed class RandomWrites(Random random, ResourceDefinition resource, Func<JsonNode, JsonObject> named)
{
    /// <summary>Left alone, because nearly every write without them is invalid.</summary>
    static readonly string[] Essential =
    [
        "name",
        "uid",
        "type",
        "port",
        "containerPort",
        "image",
        "app",
        "matchLabels",
    ];

    readonly RandomObjects _objects = new(random);

    public Write Next(JsonObject? live)
    {
        var sample = _objects.Next(resource.Kind);
        var manager = Pick(["helm", "kubectl", "operator"]);
        if (live is null)
            return new(Pick([Verb.Create, Verb.Apply]), named(sample), manager);
        var subresource = resource.FindSubresource("status") is not null && OneIn(4) ? "status" : "";
        var (verb, body) = random.Next(11) switch
        {
            0 => (Verb.Update, Replacement(live, sample)),
            1 => (Verb.MergePatch, Thinned(sample, nulls: true)),
            2 => (
                Verb.JsonPatch,
                new JsonArray([.. Enumerable.Range(0, random.Next(1, 3)).Select(_ => Operation(live, sample))])
            ),
            3 => (Verb.MergePatch, Backdating(live)),
            < 7 when resource.IsBuiltIn => (
                Verb.StrategicPatch,
                WithDirectives(Thinned(sample, nulls: true), resource.Schema)
            ),
            _ => (Verb.Apply, (JsonNode?)named(OneIn(2) ? sample : Thinned(sample, nulls: OneIn(4))!)),
        };
        return new(verb, body, manager, subresource, Force: verb == Verb.Apply && !OneIn(3));
    }

    JsonObject Replacement(JsonObject live, JsonObject sample)
    {
        var replacement = OneIn(2) ? named(sample) : MergePatch.Apply(live, sample);
        replacement["metadata"]!["resourceVersion"] = live["metadata"]!["resourceVersion"]!.DeepClone();
        return replacement;
    }

    /// <summary>Moves the times into the past, so that later steps show which of them a write renews.</summary>
    JsonObject Backdating(JsonObject live)
    {
        var entries = live["metadata"]!["managedFields"]?.DeepClone().AsArray();
        foreach (var entry in (entries ?? []).Where(entry => entry!["time"] is not null))
            entry!["time"] = $"2020-01-0{random.Next(1, 4)}T00:00:00Z";
        var labels = new JsonObject { ["backdated"] = $"{random.Next()}" };
        return new()
        {
            ["metadata"] = new JsonObject { ["managedFields"] = entries, ["labels"] = labels },
        };
    }

    JsonNode? Thinned(JsonNode? node, bool nulls)
    {
        if (node is JsonArray items)
            return new JsonArray([.. items.Select(item => Thinned(item, nulls))]);
        if (node is not JsonObject fields)
            return node?.DeepClone();
        var thinned = new JsonObject();
        foreach (var (name, value) in fields)
        {
            if (Essential.Contains(name) || name == "ownerReferences")
                thinned[name] = value?.DeepClone();
            else if (nulls && name is not ("metadata" or "spec" or "template" or "selector") && OneIn(10))
                thinned[name] = null;
            else if (!OneIn(5))
                thinned[name] = Thinned(value, nulls);
        }
        return thinned;
    }

    JsonNode? WithDirectives(JsonNode? node, Schema schema)
    {
        if (node is not JsonObject fields)
            return node;
        foreach (var (name, value) in fields.ToList())
        {
            if (schema.Fields.GetValueOrDefault(name) is not { } field)
                continue;
            if (value is JsonArray items && field.PatchStrategy.HasFlag(PatchStrategy.Merge))
                AddListDirectives(fields, items, field);
            else if (value is JsonObject map && field.Schema.Type == SchemaType.Map && OneIn(5))
                map["$patch"] = Pick(["replace", "delete"]);
            else
                WithDirectives(value, field.Schema);
            if (value is JsonObject union && field.PatchStrategy.HasFlag(PatchStrategy.RetainKeys))
                union["$retainKeys"] = new JsonArray([.. union.Select(each => (JsonNode)each.Key)]);
        }
        return fields;
    }

    void AddListDirectives(JsonObject parent, JsonArray items, SchemaField field)
    {
        foreach (var item in items)
            WithDirectives(item, field.Schema.Items!);
        var keys = items
            .Select(item =>
                field.PatchMergeKey is { } key ? new JsonObject { [key] = item![key]!.DeepClone() } : item!.DeepClone()
            )
            .ToList();
        var deleted = keys.Count > 0 && OneIn(2) ? random.Next(keys.Count) : -1;
        var isOrdered = OneIn(2);
        if (deleted >= 0)
        {
            var key = keys[deleted];
            keys.RemoveAt(deleted);
            items.RemoveAt(deleted);
            if (key is JsonObject element)
            {
                element["$patch"] = "delete";
                items.Add(element);
            }
            else
            {
                // Without an order the server would delete and merge in random order.
                parent[$"$deleteFromPrimitiveList/{field.Name}"] = new JsonArray(key);
                isOrdered = true;
            }
        }
        else if (field.PatchMergeKey is not null && !isOrdered && OneIn(4))
            items.Add(new JsonObject { ["$patch"] = "replace" });

        if (!isOrdered)
            return;
        parent[$"$setElementOrder/{field.Name}"] = new JsonArray([.. keys]);
        if (items.Count > 0 && OneIn(2))
            items.RemoveAt(0);
        if (items.Count == 0)
            parent.Remove(field.Name);
    }

    JsonObject Operation(JsonObject live, JsonObject sample)
    {
        var existing = Values(live, "")
            .Where(each => IsEditable(each.Path))
            .Append((Path: "/metadata/labels", Value: null))
            .ToList();
        var kind = Pick(["add", "add", "replace", "remove", "move", "copy", "test"]);
        var (path, value) = Pick(
            kind is "add" or "replace"
                ? [.. Values(sample, "").Where(each => IsEditable(each.Path)), existing[0]]
                : existing
        );
        var parent = path[..path.LastIndexOf('/')];
        var sibling = $"{parent}/{(char.IsDigit(path[^1]) ? Pick(["0", "1", "-", "-1"]) : Pick(["a", "b"]))}";
        return kind is "move" or "copy"
            ? new()
            {
                ["op"] = kind,
                ["from"] = path,
                ["path"] = sibling,
            }
            : new()
            {
                ["op"] = kind,
                ["path"] = OneIn(5) ? sibling : path,
                ["value"] = value?.DeepClone(),
            };

        static bool IsEditable(string path) =>
            path.Split('/')
                is [_, "spec" or "status" or "data", _, ..]
                    or [_, "metadata", "labels" or "annotations" or "finalizers", ..];
    }

    static IEnumerable<(string Path, JsonNode? Value)> Values(JsonNode? node, string path) =>
        (
            node switch
            {
                JsonObject fields => fields.SelectMany(each =>
                    Values(each.Value, $"{path}/{each.Key.Replace("/", "~1")}")
                ),
                JsonArray items => items.SelectMany((item, index) => Values(item, $"{path}/{index}")),
                _ => [],
            }
        ).Prepend((path, node));

    bool OneIn(int count) => random.Next(count) == 0;

    T Pick<T>(List<T> choices) => choices[random.Next(choices.Count)];
}
