using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.CustomResources;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.ApiServer.Expressions;

namespace Orchestrator.ApiServer.CustomResources;

/// <summary>Checks that a CRD's schema is structural: it gives every value a type, outside of allOf, anyOf, oneOf and not.</summary>
sealed class SchemaValidation(FieldErrorList errors)
{
    static readonly string[] UnsupportedKeywords =
    [
        "id",
        "$ref",
        "$schema",
        "additionalItems",
        "patternProperties",
        "definitions",
        "dependencies",
    ];

    static readonly string[] StructureKeywords =
    [
        "type",
        "additionalProperties",
        "default",
        "title",
        "description",
        "nullable",
    ];

    /// <summary>They could tie the status to the rest, which is written separately.</summary>
    static readonly string[] WholeObjectKeywords =
    [
        "allOf",
        "anyOf",
        "oneOf",
        "not",
        "enum",
        "default",
        "minProperties",
        "maxProperties",
        StructuralSchema.MapType,
    ];

    static readonly JsonNode? IntegerOrString = JsonNode.Parse("""[{"type":"integer"},{"type":"string"}]""");

    public void CheckRoot(CustomVersion version, string path)
    {
        var root = version.Structural;
        if (root.IsNullable)
            errors.Forbidden($"{path}.nullable", "must not be true at the root");
        if (root.Type is not ("" or "object"))
            errors.Invalid($"{path}.type", root.Type, "must be object at the root");
        foreach (var keyword in WholeObjectKeywords.Where(each => version.HasStatus && Sets(root, each)))
            errors.Invalid(path, keyword, "is not allowed at the root if the status subresource is enabled");
        if (
            root.Properties.GetValueOrDefault("metadata") is { } metadata
            && (
                metadata.Properties.Keys.Except(["name", "generateName"]).Any()
                || metadata.Json.Any(each =>
                    each.Key is not ("type" or "properties" or "default") && Sets(metadata, each.Key)
                )
            )
        )
            errors.Forbidden($"{path}.properties[metadata]", "may only restrict name and generateName");
        foreach (var (alternative, at) in Alternatives(root, path))
        {
            CheckDeclared(alternative, root, path);
            if (alternative.Properties.ContainsKey("metadata"))
                errors.Forbidden($"{at}.properties[metadata]", "must not be restricted here");
        }

        Check(root, path, hasOld: true, takesDefaults: true);
    }

    static bool Sets(StructuralSchema schema, string keyword) =>
        schema.Json[keyword] is { } value
        && (keyword == "default" || value.ToJsonString() is not ("false" or "\"\"" or "[]"));

    static IEnumerable<(StructuralSchema Schema, string Path)> Alternatives(StructuralSchema schema, string path) =>
        [
            .. schema.AllOf.Select((each, i) => (each, $"{path}.allOf[{i}]")),
            .. JsonValues.Equal(schema.Json["anyOf"], IntegerOrString)
                ? []
                : schema.AnyOf.Select((each, i) => (each, $"{path}.anyOf[{i}]")),
            .. schema.OneOf.Select((each, i) => (each, $"{path}.oneOf[{i}]")),
            .. new[] { schema.Not }.OfType<StructuralSchema>().Select(each => (each, $"{path}.not")),
        ];

    void Check(StructuralSchema schema, string path, bool hasOld, bool takesDefaults)
    {
        CheckKeywords(schema, path);
        CheckType(schema, path);
        if (schema.IsResource)
            CheckResource(schema, path);
        TopologyValidation.Check(errors, schema, path);
        foreach (var (alternative, at) in Alternatives(schema, path))
            CheckAlternative(alternative, at);
        foreach (var (name, property) in schema.Properties)
            Check(
                property,
                $"{path}.properties[{name}]",
                hasOld,
                takesDefaults && !(schema.IsRoot && name is "apiVersion" or "kind" or "metadata")
            );
        if (schema.AdditionalProperties is { } values)
            Check(values, $"{path}.additionalProperties", hasOld, takesDefaults);
        if (schema.Items is { } items)
            Check(items, $"{path}.items", hasOld && schema.ListType == ListType.Map, takesDefaults);
        RuleDefinitions.Check(errors, schema, path, hasOld);
        if (schema.Default is not null && !takesDefaults)
            errors.Forbidden($"{path}.default", "must not be set for the object's own apiVersion, kind or metadata");
        else if (schema.Default is not null && errors.All.Count == 0)
            CheckDefault(schema, $"{path}.default");
    }

    void CheckKeywords(StructuralSchema schema, string path)
    {
        foreach (var keyword in UnsupportedKeywords.Where(each => schema.Json[each] is not null))
            errors.Forbidden($"{path}.{keyword}", "is not supported");
        if (schema.Json.HasTrue("uniqueItems"))
            errors.Forbidden($"{path}.uniqueItems", "is not supported; use x-kubernetes-list-type: set");
        if (schema.Json["items"] is JsonArray)
            errors.Forbidden($"{path}.items", "must be one schema, not a list");
        if (
            schema.Properties.Count > 0
            && schema.Json["additionalProperties"] is not null
            && !schema.Json.HasTrue("additionalProperties")
        )
            errors.Forbidden($"{path}.additionalProperties", "must not be set together with properties");
        if (JsonValues.KindOf(schema.Json[StructuralSchema.PreserveUnknownFields]) == JsonValueKind.False)
            errors.Invalid($"{path}.{StructuralSchema.PreserveUnknownFields}", false, "must be true or absent");
        try
        {
            if (schema.Json["pattern"].AsString() is { } pattern)
                Re2.Compile(pattern);
        }
        catch (CelException failure)
        {
            errors.Invalid($"{path}.pattern", schema.Json["pattern"], failure.Message);
        }
    }

    void CheckType(StructuralSchema schema, string path)
    {
        if (schema.Type.Length > 0)
            errors.RequireOneOf($"{path}.type", schema.Type, [.. StructuralSchema.Types]);
        else if (
            schema is { IsIntOrString: false, PreservesUnknownFields: false } or { IsResource: true, IsRoot: false }
        )
            errors.Required($"{path}.type", "a structural schema gives every value a type");
        if (schema.Type == "array" && schema.Json["items"] is null)
            errors.Required($"{path}.items");
        if (schema is { IsIntOrString: true, PreservesUnknownFields: true })
            errors.Invalid(
                $"{path}.{StructuralSchema.PreserveUnknownFields}",
                true,
                $"must not be set together with {StructuralSchema.IntOrString}"
            );
    }

    void CheckResource(StructuralSchema schema, string path)
    {
        if (schema is { IsRoot: false, Type: not ("" or "object") })
            errors.Invalid($"{path}.type", schema.Type, "must be object for an embedded resource");
        if (schema is { IsRoot: false, PreservesUnknownFields: false, Properties.Count: 0 })
            errors.Required(
                $"{path}.properties",
                $"an embedded resource needs them, or {StructuralSchema.PreserveUnknownFields}"
            );
        if (schema.Json["additionalProperties"] is not null)
            errors.Forbidden($"{path}.additionalProperties", "must not be set at the root or for an embedded resource");
        foreach (var (name, type) in new[] { ("apiVersion", "string"), ("kind", "string"), ("metadata", "object") })
        {
            if (schema.Properties.GetValueOrDefault(name) is { } property && property.Type != type)
                errors.Invalid($"{path}.properties[{name}].type", property.Type, $"must be {type}");
        }
    }

    void CheckAlternative(StructuralSchema schema, string path)
    {
        CheckKeywords(schema, path);
        foreach (var (keyword, _) in schema.Json)
        {
            if (
                (StructureKeywords.Contains(keyword) || keyword.StartsWith("x-kubernetes-", StringComparison.Ordinal))
                && Sets(schema, keyword)
            )
                errors.Forbidden($"{path}.{keyword}", "must not be set within allOf, anyOf, oneOf or not");
        }

        foreach (var (inner, at) in Alternatives(schema, path))
            CheckAlternative(inner, at);
        foreach (var (name, property) in schema.Properties)
            CheckAlternative(property, $"{path}.properties[{name}]");
        if (schema.Items is { } items)
            CheckAlternative(items, $"{path}.items");
    }

    /// <summary>Upstream demands this only of the root's alternatives, and published CRDs rely on that.</summary>
    void CheckDeclared(StructuralSchema alternative, StructuralSchema? declared, string path)
    {
        if (declared is null)
        {
            errors.Required(path, "it is restricted within allOf, anyOf, oneOf or not");
            return;
        }

        foreach (var (inner, _) in Alternatives(alternative, ""))
            CheckDeclared(inner, declared, path);
        foreach (var (name, property) in alternative.Properties)
            CheckDeclared(property, declared.ForField(name), $"{path}.properties[{name}]");
        if (alternative.Items is { } items)
            CheckDeclared(items, declared.Items, $"{path}.items");
    }

    void CheckDefault(StructuralSchema schema, string path)
    {
        List<string> unknown = [];
        try
        {
            CustomObjectDecoder.Decode(schema.Default, schema, unknown);
        }
        catch (ApiException malformed)
        {
            errors.Invalid(path, schema.Default, malformed.Message);
        }

        // The metadata of an embedded resource has fields that it need not declare.
        if (unknown is [var first, ..] && !path.Contains(".properties[metadata]", StringComparison.Ordinal))
            errors.Invalid(path, schema.Default, $"has the unknown field {first}");
        ValueValidation.CheckAll(errors, new(schema.Default, schema, path));
    }
}
