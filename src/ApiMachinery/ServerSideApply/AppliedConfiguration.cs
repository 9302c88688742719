using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.ServerSideApply;

/// <summary>Validates the body of an apply request. Null is valid for any field.</summary>
static class AppliedConfiguration
{
    /// <summary>Keeps the response small however wrong the request is.</summary>
    const int MaxReportedProblems = 20;

    public static void Validate(JsonObject applied, ResourceDefinition resource)
    {
        JsonValues.RequireReadable(applied);
        var (version, kind) = (JsonValues.TextOf(applied["apiVersion"]), JsonValues.TextOf(applied["kind"]));
        if (version != resource.ApiVersion || kind != resource.Kind)
            throw ApiException.BadRequest(
                $"invalid object type: {version}, Kind={kind}; expected {resource.ApiVersion}, Kind={resource.Kind}"
            );
        if (ManagedFields.ListIn(applied) is not null)
            throw ApiException.BadRequest("metadata.managedFields must be nil");

        var problems = Problems(applied, resource.Schema).Take(MaxReportedProblems).ToList();
        if (problems.Count == 0)
            return;
        var metadata = applied["metadata"];
        var name = $"{JsonValues.Field(metadata, "namespace")}/{JsonValues.Field(metadata, "name")}";
        var group = resource.Group.Length == 0 ? "/" : "";
        var all = problems is [var only] ? only : $"errors:\n  {string.Join("\n  ", problems)}";
        throw ApiException.BadRequest(
            $"failed to create typed patch object ({name}; {group}{version}, Kind={kind}): {all}"
        );
    }

    /// <summary>Each starts with its path below the value.</summary>
    public static IEnumerable<string> Problems(JsonNode? value, Schema schema)
    {
        if (value is null || schema.Type == SchemaType.Any)
            return [];
        var kind = value.GetValueKind();
        return schema.Type switch
        {
            SchemaType.Struct or SchemaType.Map => value is JsonObject fields
                ? OfFields(fields, schema)
                : Expected("map"),
            SchemaType.Array => value is JsonArray items ? OfItems(items, schema) : Expected("list"),
            SchemaType.Text or SchemaType.Bytes => kind == JsonValueKind.String ? [] : Expected("string"),
            SchemaType.Boolean => kind is JsonValueKind.True or JsonValueKind.False ? [] : Expected("boolean"),
            SchemaType.Integer32 or SchemaType.Integer64 or SchemaType.Number => kind == JsonValueKind.Number
                ? []
                : Expected("numeric (int or float)"),
            _ => value is JsonValue ? [] : Expected("any scalar"),
        };

        // The value stays out of the message: it may be a secret.
        IEnumerable<string> Expected(string type) => [$": expected {type}, got {kind.ToString().ToLowerInvariant()}"];
    }

    static IEnumerable<string> OfFields(JsonObject fields, Schema schema)
    {
        var isClosed = schema is { Type: SchemaType.Struct, PreservesUnknownFields: false, Fields.Count: > 0 };
        foreach (var (name, value) in fields)
        {
            if (isClosed && !schema.Fields.ContainsKey(name))
                yield return $".{name}: field not declared in schema";
            else
                foreach (var problem in Problems(value, schema.OfField(name)))
                    yield return $".{name}{problem}";
        }
    }

    static IEnumerable<string> OfItems(JsonArray items, Schema schema)
    {
        var seen = new HashSet<PathElement>();
        foreach (var (index, item) in items.Index())
        {
            PathElement? key = schema.HasGranularItems() ? PathElement.Item(item, schema) : null;
            if (key is { } element && KeyProblem(item, element, schema) is { } keyProblem)
            {
                yield return $": element {index}: {keyProblem}";
                continue;
            }

            if (key is { } unique && !seen.Add(unique))
                yield return $": duplicate entries for key {key}";
            foreach (var problem in Problems(item, schema.OfItems()))
                yield return $"{key?.ToString() ?? $"[{index}]"}{problem}";
        }
    }

    static string? KeyProblem(JsonNode? item, PathElement key, Schema list)
    {
        if (list.ListType == ListType.Set)
            return item is JsonValue ? null : "the elements of a set must be scalars";
        if (item is not JsonObject)
            return "the elements of a keyed list must be objects";
        return key.Name == "{}" ? $"omits all key fields ({string.Join(", ", list.ListMapKeys)})" : null;
    }
}
