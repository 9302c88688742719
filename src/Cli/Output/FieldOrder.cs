using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Connection;
using Orchestrator.Model;
using Orchestrator.Model.Meta;

namespace Orchestrator.Cli.Output;

/// <summary>Objects in the order of a field, which is named as for kubectl: <c>.metadata.creationTimestamp</c>, perhaps in braces. Those without it come first.</summary>
static class FieldOrder
{
    /// <exception cref="CliException">It is no path of fields, or no object has the field.</exception>
    public static IReadOnlyList<Resource> By(string path, IReadOnlyList<Resource> resources)
    {
        var fields = path.Trim('{', '}').TrimStart('.').Split('.');
        if (fields.Any(field => field.Length == 0 || field.AsSpan().IndexOfAny('[', '(', '*') >= 0)) throw new CliException($"invalid field path --sort-by {path}; use a path such as .metadata.name");
        var found = resources.Select(resource => (Resource: resource, Value: fields.Aggregate(JsonNode.Parse(ModelJson.Encode(resource)), (node, field) => (node as JsonObject)?[field]) as JsonValue)).ToList();
        if (found.Count > 0 && found.TrueForAll(each => each.Value is null)) throw new CliException($"none of the objects has a field {path} to sort by");
        return [.. found.OrderBy(each => Number(each.Value)).ThenBy(each => each.Value?.ToString(), StringComparer.Ordinal).Select(each => each.Resource)];
    }

    static double? Number(JsonValue? value) => value?.GetValueKind() == JsonValueKind.Number ? value.GetValue<double>() : null;
}
