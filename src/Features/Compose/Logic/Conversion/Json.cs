using System.Text.Json.Nodes;

namespace Orchestrator.Compose.Conversion;

/// <summary>Builds manifests without their empty parts.</summary>
static class Json
{
    /// <summary>Without the fields that are null; null if none is left.</summary>
    public static JsonObject? Object(params ReadOnlySpan<(string Name, JsonNode? Value)> fields) =>
        new JsonObject().Set(fields) is { Count: > 0 } made ? made : null;

    public static JsonObject Set(this JsonObject target, params ReadOnlySpan<(string Name, JsonNode? Value)> fields)
    {
        foreach (var (name, value) in fields)
        {
            if (value is not null)
                target[name] = value;
        }

        return target;
    }

    /// <summary>Without the items that are null; null if none is left.</summary>
    public static JsonArray? List(params IEnumerable<JsonNode?> items) =>
        items.Where(item => item is not null).ToArray() is [_, ..] some ? new JsonArray(some) : null;

    public static JsonArray? Strings(params IEnumerable<string> items) => List(items.Select(item => (JsonNode)item));

    public static JsonObject? Map(IEnumerable<KeyValuePair<string, string>> pairs) =>
        Object([.. pairs.Select(pair => (pair.Key, (JsonNode?)pair.Value))]);

    /// <summary>True, or else absent.</summary>
    public static JsonNode? Flag(bool isSet) => isSet ? true : null;

    public static JsonObject Selector(params IEnumerable<KeyValuePair<string, string>> labels) =>
        new JsonObject().Set(("matchLabels", Map(labels)));
}
