using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.OpenApi;

/// <summary>Collects the named schemas of one OpenAPI document as they are referred to.</summary>
sealed class OpenApiDefinitions(bool isV3)
{
    public const string KindExtension = "x-kubernetes-group-version-kind";

    public JsonObject All { get; } = [];

    public static JsonObject GroupVersionKind(string apiVersion, string kind)
    {
        var slash = apiVersion.IndexOf('/', StringComparison.Ordinal);
        return new()
        {
            ["group"] = apiVersion[..Math.Max(slash, 0)],
            ["kind"] = kind,
            ["version"] = apiVersion[(slash + 1)..],
        };
    }

    public static JsonArray Texts(IEnumerable<string> texts) => new([.. texts.Select(each => JsonValue.Create(each))]);

    /// <summary>A reference to the schema of a kind.</summary>
    public JsonObject Kind(string apiVersion, string kind, Schema schema) =>
        DefineKind(NameOf(apiVersion, kind, schema), apiVersion, kind, () =>
            schema.Structural is { } custom ? Publish(custom) : Describe(schema)
        );

    /// <summary>A reference to the schema of the list of a kind.</summary>
    public JsonObject List(string apiVersion, string kind, string listKind, Schema schema) =>
        DefineKind(
            schema.Name is { } name ? $"{name}List" : NameOf(apiVersion, listKind, schema),
            apiVersion,
            listKind,
            () =>
                new()
                {
                    ["type"] = "object",
                    ["required"] = Texts(["items"]),
                    ["properties"] = new JsonObject
                    {
                        ["apiVersion"] = Type("string"),
                        ["items"] = new JsonObject { ["type"] = "array", ["items"] = Kind(apiVersion, kind, schema) },
                        ["kind"] = Type("string"),
                        ["metadata"] = Use(UpstreamSchemas.ListMeta),
                    },
                }
        );

    public static JsonObject Type(string type, string? format = null) =>
        format is null ? new() { ["type"] = type } : new() { ["type"] = type, ["format"] = format };

    /// <summary>Kinds from CRDs are named after their group, as in <c>io.cert-manager.v1.ClusterIssuer</c>.</summary>
    static string NameOf(string apiVersion, string kind, Schema schema)
    {
        var parts = apiVersion.Split('/');
        return schema.Name ?? string.Join('.', [.. parts[0].Split('.').Reverse(), .. parts[1..], kind]);
    }

    JsonObject DefineKind(string name, string apiVersion, string kind, Func<JsonObject> describe)
    {
        var reference = Define(name, describe);
        All[name]![KindExtension] ??= new JsonArray(GroupVersionKind(apiVersion, kind)); // defined just now
        return reference;
    }

    JsonObject Define(string name, Func<JsonObject> describe)
    {
        if (All.TryAdd(name, null)) // first, because a type may contain itself
            All[name] = describe();
        return new() { ["$ref"] = (isV3 ? "#/components/schemas/" : "#/definitions/") + name };
    }

    /// <summary>OpenAPI 3.0 ignores the siblings of a reference, so it is wrapped.</summary>
    JsonObject Use(Schema schema)
    {
        if (schema.Name is null)
            return Describe(schema);
        var reference = Define(schema.Name, () => Describe(UpstreamSchemas.FindByName(schema.Name) ?? schema));
        var used = isV3 ? new JsonObject { ["allOf"] = new JsonArray(reference) } : reference;
        if (schema.Type == SchemaType.Struct && UpstreamSchemas.FindByName(schema.Name)?.IsAtomic == !schema.IsAtomic)
            used["x-kubernetes-map-type"] = schema.IsAtomic ? "atomic" : "granular";
        return used;
    }

    JsonObject Describe(Schema schema)
    {
        var described = schema.Type switch
        {
            SchemaType.Struct => DescribeStruct(schema),
            SchemaType.Map => new() { ["type"] = "object", ["additionalProperties"] = Use(schema.Items!) },
            SchemaType.Array => DescribeArray(schema),
            SchemaType.Text => Type("string"),
            SchemaType.Bytes => Type("string", "byte"),
            SchemaType.Boolean => Type("boolean"),
            SchemaType.Integer32 => Type("integer", "int32"),
            SchemaType.Integer64 => Type("integer", "int64"),
            SchemaType.Number => Type("number", "double"),
            SchemaType.Time or SchemaType.MicroTime => Type("string", "date-time"),
            SchemaType.Quantity when isV3 => new() { ["oneOf"] = new JsonArray(Type("string"), Type("number")) },
            SchemaType.Quantity => Type("string"),
            SchemaType.IntOrString when isV3 => new()
            {
                ["format"] = "int-or-string",
                ["oneOf"] = new JsonArray(Type("integer"), Type("string")),
            },
            SchemaType.IntOrString => Type("string", "int-or-string"),
            SchemaType.Any when schema.Name?.StartsWith("io.k8s.apimachinery.", StringComparison.Ordinal) == true =>
                Type("object"),
            SchemaType.Any => [],
        };
        if (schema is { IsAtomic: true, Type: SchemaType.Struct or SchemaType.Map })
            described["x-kubernetes-map-type"] = "atomic";
        if (isV3 && schema.EnumValues.Count > 0)
            described["enum"] = Texts(schema.EnumValues);
        return described;
    }

    /// <summary>A CRD's own schema. Version 2 leaves out what it can't express, so that clients reject no valid object.</summary>
    JsonObject Publish(StructuralSchema schema)
    {
        if (!isV3 && schema is { IsRoot: true, PreservesUnknownFields: true })
            return Type("object");
        var published = new JsonObject(
            schema
                .Json.Where(each =>
                    each is { Value: not null, Key: not ("properties" or "items" or "$ref") }
                    && (isV3 || each.Key is not ("allOf" or "anyOf" or "oneOf" or "not" or "nullable" or "default"))
                )
                .Select(each => KeyValuePair.Create(each.Key, each.Value?.DeepClone()))
        );
        if (!StructuralSchema.Types.Contains(schema.Type))
            published.Remove("type"); // of a CRD that was stored unchecked; clients would reject the whole document
        if (schema.AdditionalProperties is { } values)
            published["additionalProperties"] = Publish(values);
        if (
            !isV3
            && published.Remove("required")
            && schema.Required.Where(name => schema.ForField(name)?.IsNullable != true).ToJsonStrings()
                is { Count: > 0 } required
        )
            published["required"] = required;
        if (!isV3 && (schema.IsNullable || schema.PreservesUnknownFields || schema is { Type: "array", Items: null }))
        {
            if (!schema.IsRoot)
                published.Remove("type");
            return published;
        }

        if (schema.Items is { } items)
            published["items"] = Publish(items);
        var properties = new JsonObject(
            schema.Properties.Select(each => KeyValuePair.Create(each.Key, (JsonNode?)Publish(each.Value)))
        );
        if (schema.IsResource)
        {
            properties.TryAdd("apiVersion", Type("string"));
            properties.TryAdd("kind", Type("string"));
            properties["metadata"] = Use(UpstreamSchemas.ObjectMeta);
        }

        if (properties.Count > 0)
            published["properties"] = properties;
        return published;
    }

    JsonObject DescribeArray(Schema schema)
    {
        var described = new JsonObject
        {
            ["type"] = "array",
            ["items"] = Use(schema.Items!), // an array has them
            ["x-kubernetes-list-type"] = schema.ListType.ToString().ToLowerInvariant(),
        };
        if (schema.ListType == ListType.Map)
            described["x-kubernetes-list-map-keys"] = Texts(schema.ListMapKeys);
        return described;
    }

    JsonObject DescribeStruct(Schema schema)
    {
        var described = Type("object");
        if (schema.PreservesUnknownFields)
            described["x-kubernetes-preserve-unknown-fields"] = true;
        // Clients that validate against version 2 reject every field which a list of properties lacks.
        if (schema.Fields.Count == 0 || (schema.PreservesUnknownFields && !isV3))
            return described;

        if (
            Texts(schema.Fields.Values.Where(each => each.IsRequired).Select(each => each.Name)) is
            { Count: > 0 } required
        )
            described["required"] = required;
        var properties = described["properties"] = new JsonObject();
        foreach (var field in schema.Fields.Values.OrderBy(each => each.Name, StringComparer.Ordinal))
        {
            var property = properties[field.Name] = Use(field.Schema);
            if (isV3 && field.Default is { } value)
                property["default"] = JsonNode.Parse(value.GetRawText());
            if (field.PatchMergeKey is { } key)
                property["x-kubernetes-patch-merge-key"] = key;
            if (field.PatchStrategy != PatchStrategy.None)
                property["x-kubernetes-patch-strategy"] = string.Join(
                    ',',
                    field
                        .PatchStrategy.ToString()
                        .Split(", ")
                        .Select(each => char.ToLowerInvariant(each[0]) + each[1..])
                );
        }

        return described;
    }
}
