using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.CustomResources;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.ApiServer.Expressions;

namespace Orchestrator.ApiServer.CustomResources;

/// <summary>Validates a value by the OpenAPI keywords of its schema.</summary>
static class ValueValidation
{
    /// <summary>Everything that a schema demands: keywords, unique items, then CEL rules.</summary>
    public static void CheckAll(FieldErrorList errors, SchemaValue root)
    {
        var earlier = errors.All.Count;
        Check(errors, root);
        var duplicates = Duplicates(root);
        if (duplicates.Any() && !Duplicates(new(root.Old, root.Schema, "")).Any())
        {
            foreach (var (path, key) in duplicates.TakeWhile(_ => !errors.IsFull))
                errors.Duplicate(path, key);
        }

        // Rules are written for values of the declared types and sizes.
        if (errors.All.Skip(earlier).All(each => each.Reason is "FieldValueInvalid" or "FieldValueDuplicate"))
            RuleValidation.Check(errors, root);
    }

    public static string TypeOf(JsonNode? node) =>
        JsonValues.KindOf(node) switch
        {
            JsonValueKind.Object => "object",
            JsonValueKind.Array => "array",
            JsonValueKind.String => "string",
            JsonValueKind.True or JsonValueKind.False => "boolean",
            JsonValueKind.Number => Exact(node) is >= long.MinValue and <= long.MaxValue and { } number
            && decimal.IsInteger(number)
                ? "integer"
                : "number",
            _ => "null",
        };

    static void Check(FieldErrorList errors, SchemaValue value)
    {
        if (errors.IsFull || value.IsUnchanged)
            return;
        var (node, schema, path) = value;
        var type = TypeOf(node);
        var wanted = schema.IsIntOrString ? "integer,string" : schema.Type;
        if (
            !(
                wanted.Length == 0
                || wanted.Contains(type, StringComparison.Ordinal)
                || (wanted, type) is ("number", "integer")
                || (node is null && schema.IsNullable)
            )
        )
            errors.WrongType(path, type, wanted);
        if (
            schema.Json["enum"] is JsonArray { Count: > 0 } allowed
            && !allowed.Any(each => JsonValues.Equal(each, node))
        )
            errors.Unsupported(path, node, allowed.Select(each => each.AsString() ?? JsonValues.Canonical(each)));
        if (node is null)
            return;
        CheckAlternatives(errors, value);
        if (node is JsonObject fields)
            CheckObject(errors, value, fields);
        else if (node is JsonArray items)
            CheckArray(errors, value, items);
        else if (type == "string")
            CheckString(errors, value, node.ToString());
        else if (type != "boolean")
            CheckNumber(errors, value);
        foreach (var child in value.Children(bracketsKeys: false))
            Check(errors, child);
    }

    static void CheckAlternatives(FieldErrorList errors, SchemaValue value)
    {
        var (node, schema, path) = value;
        foreach (var part in schema.AllOf)
            Check(errors, new(node, part, path));
        if (schema.AnyOf.Count > 0 && !schema.AnyOf.Any(Holds))
            Violates(errors, value, "must validate at least one schema (anyOf)");
        if (schema.OneOf.Count > 0 && schema.OneOf.Count(Holds) is not 1 and var valid)
            Violates(errors, value, $"must validate one and only one schema (oneOf), but validates {valid}");
        if (schema.Not is { } excluded && Holds(excluded))
            Violates(errors, value, "must not validate the schema (not)");

        bool Holds(StructuralSchema alternative)
        {
            var found = new FieldErrorList();
            Check(found, new(node, alternative, path));
            return found.All.Count == 0;
        }
    }

    static void CheckObject(FieldErrorList errors, SchemaValue value, JsonObject fields)
    {
        var (_, schema, path) = value;
        CheckCount(errors, value, fields.Count, "Properties");
        foreach (var name in schema.Required.Where(name => !fields.ContainsKey(name)))
            errors.Required(FieldErrorList.Below(path, name));
        if (JsonValues.KindOf(schema.Json["additionalProperties"]) == JsonValueKind.False)
        {
            foreach (var (name, _) in fields.Where(each => !schema.Properties.ContainsKey(each.Key)))
                errors.Invalid(path, name, $"{path}.{name} in body is a forbidden property");
        }

        if (schema is { IsResource: true, IsRoot: false })
            CheckEmbedded(errors, fields, path);
    }

    static void CheckEmbedded(FieldErrorList errors, JsonObject resource, string path)
    {
        if (resource["apiVersion"].AsString() is not { } version)
            errors.Required($"{path}.apiVersion");
        else if (version.Length == 0 || version.Count('/') > 1)
            errors.Invalid($"{path}.apiVersion", version, "must be VERSION or GROUP/VERSION");
        if (resource["kind"].AsString() is not { } kind)
            errors.Required($"{path}.kind");
        else
            CrdIdentity.CheckLabel(errors, $"{path}.kind", kind, anyCase: true);
        var metadata = resource["metadata"];
        if (metadata.StringIn("name") is var name && (name is "." or ".." || name.AsSpan().ContainsAny('/', '%')))
            errors.Invalid($"{path}.metadata.name", name, "must be usable as a segment of a path");
        if (
            metadata.Child("namespace").AsString() is { } home
            && (home.Contains('.') || !NamedFormats.IsSubdomain(home))
        )
            errors.Invalid($"{path}.metadata.namespace", home, "must be a DNS label");
        foreach (var (key, text) in metadata.Child("labels") as JsonObject ?? [])
        {
            if (!NamedFormats.IsQualifiedName(key) || !NamedFormats.IsLabelValue($"{text}"))
                errors.Invalid($"{path}.metadata.labels", $"{key}={text}", "is not a valid label");
        }

        foreach (var (key, _) in metadata.Child("annotations") as JsonObject ?? [])
        {
            if (!NamedFormats.IsQualifiedName(key.ToLowerInvariant()))
                errors.Invalid($"{path}.metadata.annotations", key, "is not a valid annotation key");
        }
    }

    static void CheckArray(FieldErrorList errors, SchemaValue value, JsonArray items)
    {
        CheckCount(errors, value, items.Count, "Items");
        foreach (
            var (i, item) in items
                .Index()
                .Where(each => value.Schema.ListType == ListType.Map && each.Item is not (JsonObject or null))
        )
            errors.Invalid($"{value.Path}[{i}]", item, "must be an object in a list of type map");
    }

    static void CheckCount(FieldErrorList errors, SchemaValue value, int count, string what)
    {
        if (value.Schema.Json[$"min{what}"].AsDouble() is { } least && count < least)
            Violates(errors, value with { Node = count }, $"should have at least {least} {what.ToLowerInvariant()}");
        if (value.Schema.Json[$"max{what}"].AsDouble() is { } most && count > most)
            errors.TooMany(value.Path, count, most);
    }

    static void CheckString(FieldErrorList errors, SchemaValue value, string text)
    {
        var keywords = value.Schema.Json;
        if (keywords["maxLength"].AsDouble() is { } most && text.Length > most && text.EnumerateRunes().Count() > most)
            errors.TooLong(value.Path, most);
        else if (keywords["minLength"].AsDouble() is { } least && text.EnumerateRunes().Count() < least)
            Violates(errors, value, $"should be at least {least} chars long");
        else if (keywords["pattern"].AsString() is { } pattern && Mismatch(pattern, text) is { } why)
            Violates(errors, value, why);
        if (keywords["format"].AsString() is { } format && !StringFormats.Accepts(format, text))
            errors.WrongType(value.Path, text, format);
    }

    static string? Mismatch(string pattern, string text)
    {
        try
        {
            return Re2.Compile(pattern).IsMatch(text) ? null : $"should match '{pattern}'";
        }
        catch (CelException failure) // its CRD was stored unchecked
        {
            return $"could not be matched against '{pattern}': {failure.Message}";
        }
    }

    static void CheckNumber(FieldErrorList errors, SchemaValue value)
    {
        var (node, keywords) = (value.Node, value.Schema.Json);
        CheckBound("minimum", "exclusiveMinimum", "greater", sign: 1);
        CheckBound("maximum", "exclusiveMaximum", "less", sign: -1);
        if (keywords["multipleOf"] is { } factor && !(Exact(factor) is > 0 and var step && Exact(node) % step == 0))
            Violates(errors, value, $"should be a multiple of {factor}");

        void CheckBound(string keyword, string exclusive, string word, int sign)
        {
            if (keywords[keyword].AsDouble() is not { } bound)
                return;
            var order = sign * Nullable.Compare(node.AsDouble(), bound);
            if (order < 0 || (order == 0 && keywords.HasTrue(exclusive)))
                Violates(
                    errors,
                    value,
                    $"should be {word} than {(keywords.HasTrue(exclusive) ? "" : "or equal to ")}{keywords[keyword]}"
                );
        }
    }

    static IEnumerable<(string Path, JsonNode? Key)> Duplicates(SchemaValue value)
    {
        if (value is { Node: JsonArray items, Schema.ListType: not ListType.Atomic })
        {
            HashSet<string> seen = [],
                reported = [];
            foreach (var (i, key) in items.Select(value.KeyOf).Index())
            {
                if (JsonValues.Canonical(key) is var text && !seen.Add(text) && reported.Add(text))
                    yield return ($"{value.Path}[{i}]", key);
            }
        }

        foreach (var found in (value with { Old = null }).Children(bracketsKeys: true).SelectMany(Duplicates))
            yield return found;
    }

    /// <summary>In decimal, where 0.3 is a multiple of 0.1.</summary>
    static decimal? Exact(JsonNode? number) =>
        decimal.TryParse(number?.ToJsonString(), NumberStyles.Float, CultureInfo.InvariantCulture, out var exact)
            ? exact
            : null;

    static void Violates(FieldErrorList errors, SchemaValue value, string rule) =>
        errors.Invalid(value.Path, value.Node, $"{value.Path} in body {rule}");
}
