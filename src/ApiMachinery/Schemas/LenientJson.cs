using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Orchestrator.ApiMachinery.Schemas;

/// <summary>Reads JSON that may have been stored without validation: a value of another type counts as absent.</summary>
public static class LenientJson
{
    public static JsonNode? Child(this JsonNode? node, string name) => (node as JsonObject)?[name];

    /// <param name="path">Field names, each after a dot, such as <c>.spec.replicas</c>.</param>
    public static JsonNode? Descendant(this JsonNode? node, string path) =>
        path.Split('.').Skip(1).Aggregate(node, Child);

    public static string? AsString(this JsonNode? node) =>
        node?.GetValueKind() == JsonValueKind.String ? node.ToString() : null;

    public static double? AsDouble(this JsonNode? node) =>
        node?.GetValueKind() == JsonValueKind.Number
            ? double.Parse(node.ToJsonString(), CultureInfo.InvariantCulture)
            : null;

    /// <summary>Empty if it is absent.</summary>
    public static string StringIn(this JsonNode? node, string name) => node.Child(name).AsString() ?? "";

    public static bool HasTrue(this JsonNode? node, string name) =>
        node.Child(name)?.GetValueKind() == JsonValueKind.True;

    public static IReadOnlyList<JsonObject> ObjectsIn(this JsonNode? node, string name) =>
        node.Child(name) is JsonArray items ? [.. items.Select(item => item as JsonObject ?? [])] : [];

    public static IReadOnlyList<string> StringsIn(this JsonNode? node, string name) =>
        node.Child(name) is JsonArray items ? [.. items.Select(item => item.AsString() ?? "")] : [];

    public static JsonArray ToJsonStrings(this IEnumerable<string> texts) =>
        new([.. texts.Select(each => JsonValue.Create(each))]);
}
