using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Orchestrator.Manifests;
using Orchestrator.Manifests.Merging;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;

namespace Orchestrator.ApiServer.Tests.Merging;

/// <summary>The three-way merge and the defaults of release 0.2, as an oracle. Do not change its results.</summary>
static class ReleasedMerge
{
    public static Resource Applied(ManifestObject manifest, Resource live)
    {
        var schema = ModelJson.SchemaOf(live.GetType());
        var before = live.Metadata.Annotations.TryGetValue(Apply.LastApplied, out var text)
            ? JsonNode.Parse(text)
            : null;
        var merged = Merge(before, manifest.Written, JsonNode.Parse(ModelJson.Encode(live)), schema.Type);
        Fill(merged, schema.Type);
        (merged!["metadata"]!["annotations"] ??= new JsonObject())[Apply.LastApplied] = manifest.Written.ToJsonString();
        return (Resource)merged.Deserialize(schema)!;
    }

    /// <param name="before">What was applied last; null when the live object was not made by apply.</param>
    public static JsonNode? Merge(JsonNode? before, JsonNode? after, JsonNode? live, Type type) =>
        Merge(before, after, live, ModelJson.SchemaOf(type), mergeKey: null);

    static JsonNode? Merge(
        JsonNode? before,
        JsonNode? after,
        JsonNode? live,
        JsonTypeInfo? schema,
        ListKey? mergeKey
    ) =>
        (after, live) switch
        {
            (JsonObject wanted, JsonObject present) => MergeObject(before as JsonObject, wanted, present, schema),
            (JsonArray wanted, JsonArray present) when schema is not null && mergeKey is not null => MergeList(
                before as JsonArray,
                wanted,
                present,
                schema,
                mergeKey
            ),
            _ => after?.DeepClone(),
        };

    static JsonObject MergeObject(JsonObject? before, JsonObject after, JsonObject live, JsonTypeInfo? schema)
    {
        var merged = new JsonObject();
        // In the live object's order, so that a merge that changes nothing reads the same.
        foreach (var (name, value) in live)
        {
            if (after.ContainsKey(name))
                Take(name);
            else if (before?.ContainsKey(name) != true)
                merged[name] = value?.DeepClone();
        }

        foreach (var (name, _) in after)
            if (!live.ContainsKey(name))
                Take(name);
        return merged;

        void Take(string name)
        {
            var property = schema?.Kind == JsonTypeInfoKind.Object ? PropertyOf(schema, name) : null;
            var type = property is not null ? TypeOf(property) : schema?.ElementType; // null below a field that no record declares
            merged[name] = Merge(
                before?[name],
                after[name],
                live[name],
                type is null ? null : ModelJson.SchemaOf(type),
                ListKey.Of(property)
            );
        }
    }

    static JsonArray MergeList(
        JsonArray? before,
        JsonArray after,
        JsonArray live,
        JsonTypeInfo schema,
        ListKey mergeKey
    )
    {
        var merged = new JsonArray();
        var element = ModelJson.SchemaOf(schema.ElementType!);
        foreach (var item in after)
            merged.Add(Merge(Find(before, item), item, Find(live, item), element, mergeKey: null));
        foreach (var item in live)
        {
            // Somebody else added it, and neither the last manifest nor this one knows of it.
            if (Find(after, item) is null && Find(before, item) is null)
                merged.Add(item?.DeepClone());
        }

        return merged;

        JsonNode? Find(JsonArray? among, JsonNode? like) =>
            KeyOf(like) is { } key ? among?.FirstOrDefault(each => KeyOf(each) == key) : null;

        (string, string?)? KeyOf(JsonNode? item) =>
            item?[mergeKey.Name]?.ToJsonString() is not { } first
                ? null
                : (
                    first,
                    mergeKey.Second is { } second
                        ? item[second]?.ToJsonString()
                            ?? PropertyOf(element, second)?.Attribute<DefaultAttribute>()?.Json
                        : null
                );
    }

    static void Fill(JsonNode? json, Type type)
    {
        var schema = ModelJson.SchemaOf(type);
        if (json is JsonObject map && schema.Kind == JsonTypeInfoKind.Object)
            foreach (var property in schema.Properties.Where(each => !each.IsExtensionData))
            {
                if (
                    property.Attribute<DefaultAttribute>() is { } declared
                    && (declared.Unless is null || !map.ContainsKey(declared.Unless))
                )
                    map.TryAdd(property.Name, JsonNode.Parse(declared.Json));
                Fill(map[property.Name], TypeOf(property));
            }
        else if (schema.ElementType is { } element)
            foreach (var item in (json as JsonObject)?.Select(each => each.Value) ?? json as JsonArray ?? [])
                Fill(item, element);
    }

    static JsonPropertyInfo? PropertyOf(JsonTypeInfo type, string name) =>
        type.Properties.FirstOrDefault(each => each.Name == name && !each.IsExtensionData);

    static Type TypeOf(JsonPropertyInfo property) =>
        Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;

    static T? Attribute<T>(this JsonPropertyInfo property)
        where T : Attribute =>
        property.AttributeProvider?.GetCustomAttributes(typeof(T), inherit: true).OfType<T>().FirstOrDefault();

    sealed record ListKey(string Name, string? Second = null)
    {
        /// <summary>The released keys of workloads and Services.</summary>
        public static ListKey? Of(JsonPropertyInfo? list) =>
            list?.Name switch
            {
                "containers"
                or "initContainers"
                or "ephemeralContainers"
                or "env"
                or "volumes"
                or "schedulingGates"
                or "imagePullSecrets"
                or "sysctls" => new("name"),
                "ports" => new(
                    list.DeclaringType == typeof(Model.Pods.Container) ? "containerPort" : "port",
                    "protocol"
                ),
                "volumeMounts" => new("mountPath"),
                "topologySpreadConstraints" => new("topologyKey"),
                "hostAliases" => new("ip"),
                "ownerReferences" => new("uid"),
                _ => null,
            };
    }
}
