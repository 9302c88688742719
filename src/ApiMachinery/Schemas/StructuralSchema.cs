using System.Text.Json;
using System.Text.Json.Nodes;

namespace Orchestrator.ApiMachinery.Schemas;

/// <summary>A node of a CRD's OpenAPI schema. Its children are read on first use, because most of a large schema never is.</summary>
/// <param name="json">Never modified.</param>
public sealed class StructuralSchema(JsonObject json, bool isRoot = false)
{
    public const string PreserveUnknownFields = "x-kubernetes-preserve-unknown-fields";
    public const string EmbeddedResource = "x-kubernetes-embedded-resource";
    public const string IntOrString = "x-kubernetes-int-or-string";
    public const string ListTypeKeyword = "x-kubernetes-list-type";
    public const string ListMapKeysKeyword = "x-kubernetes-list-map-keys";
    public const string MapType = "x-kubernetes-map-type";
    public const string Validations = "x-kubernetes-validations";

    public static IReadOnlyList<string> Types { get; } = ["array", "boolean", "integer", "number", "object", "string"];

    public JsonObject Json => json;

    public bool IsRoot => isRoot;

    public string Type { get; } = json.StringIn("type");

    public bool IsNullable { get; } = json.HasTrue("nullable");

    public bool PreservesUnknownFields { get; } = json.HasTrue(PreserveUnknownFields);

    /// <summary>Whether it has an apiVersion, a kind and metadata without declaring them.</summary>
    public bool IsResource { get; } = isRoot || json.HasTrue(EmbeddedResource);

    public bool IsIntOrString { get; } = json.HasTrue(IntOrString);

    public JsonNode? Default { get; } = json["default"];

    public ListType ListType { get; } =
        json.StringIn(ListTypeKeyword) switch
        {
            "set" => ListType.Set,
            "map" => ListType.Map,
            _ => ListType.Atomic,
        };

    public IReadOnlyList<string> ListMapKeys { get; } = json.StringsIn(ListMapKeysKeyword);

    public IReadOnlyList<string> Required { get; } = json.StringsIn("required");

    public IReadOnlyList<JsonObject> Rules { get; } = json.ObjectsIn(Validations);

    public IReadOnlyDictionary<string, StructuralSchema> Properties =>
        field ??= (json["properties"] as JsonObject ?? []).ToDictionary(
            each => each.Key,
            each => new StructuralSchema(each.Value as JsonObject ?? [])
        );

    public StructuralSchema? Items => field ??= Single("items");

    /// <summary>Null also where the keyword is true or false.</summary>
    public StructuralSchema? AdditionalProperties => field ??= Single("additionalProperties");

    public StructuralSchema? Not => field ??= Single("not");

    public IReadOnlyList<StructuralSchema> AllOf => field ??= Several("allOf");

    public IReadOnlyList<StructuralSchema> AnyOf => field ??= Several("anyOf");

    public IReadOnlyList<StructuralSchema> OneOf => field ??= Several("oneOf");

    public StructuralSchema? ForField(string name) => Properties.GetValueOrDefault(name) ?? AdditionalProperties;

    /// <summary>The form that server-side apply works with.</summary>
    public Schema ToSchema() =>
        Type switch
        {
            _ when IsResource || Type == "object" => ToObjectSchema(),
            "array" => new()
            {
                Type = SchemaType.Array,
                Items = Items?.ToSchema() ?? Schema.Any,
                ListType = ListType,
                ListMapKeys = ListMapKeys,
            },
            _ when IsIntOrString => new() { Type = SchemaType.IntOrString },
            "string" => new() { Type = SchemaType.Text },
            "boolean" => new() { Type = SchemaType.Boolean },
            "integer" or "number" => new() { Type = SchemaType.Number },
            _ => Schema.Any,
        };

    Schema ToObjectSchema()
    {
        var fields = Properties.ToDictionary(
            each => each.Key,
            each => new SchemaField(each.Key, each.Value.ToSchema())
            {
                Default = each.Value.Default is { } value ? JsonElement.Parse(value.ToJsonString()) : null,
            }
        );
        foreach (var envelope in IsResource ? UpstreamSchemas.Schemaless.Fields.Values : [])
            fields[envelope.Name] = envelope;
        return new()
        {
            Type = AdditionalProperties is null ? SchemaType.Struct : SchemaType.Map,
            Fields = fields,
            Items = AdditionalProperties?.ToSchema(),
            IsAtomic = !isRoot && json.StringIn(MapType) == "atomic",
            PreservesUnknownFields = PreservesUnknownFields || json.HasTrue("additionalProperties"),
            Structural = isRoot ? this : null,
        };
    }

    StructuralSchema? Single(string keyword) => json[keyword] is JsonObject inner ? new(inner) : null;

    StructuralSchema[] Several(string keyword) =>
        [.. json.ObjectsIn(keyword).Select(each => new StructuralSchema(each))];
}
