using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Orchestrator.ApiMachinery.Decoding;

/// <summary>Reads and creates scalar nodes. A <see cref="JsonValue"/> converts only to the CLR type it was created from, unless it was parsed.</summary>
static class JsonScalars
{
    static readonly JsonElement[] SmallIntegers =
    [
        .. JsonElement.Parse($"[{string.Join(',', Enumerable.Range(0, 512))}]").EnumerateArray(),
    ];

    /// <summary>A number that behaves like a parsed one: it can be read as int, long or double.</summary>
    public static JsonValue Integer(long value) =>
        JsonValue.Create(
            value >= 0 && value < SmallIntegers.Length
                ? SmallIntegers[value]
                : JsonElement.Parse(value.ToString(CultureInfo.InvariantCulture))
        )!; // null only for JSON null

    /// <param name="value">Finite.</param>
    public static JsonValue Number(double value) =>
        JsonValue.Create(JsonElement.Parse(value.ToString(CultureInfo.InvariantCulture)))!; // null only for JSON null

    /// <summary>Wraps the element without copying it.</summary>
    public static JsonNode? NodeOf(JsonElement json) =>
        json.ValueKind switch
        {
            JsonValueKind.Object => JsonObject.Create(json),
            JsonValueKind.Array => JsonArray.Create(json),
            _ => JsonValue.Create(json),
        };

    /// <summary>Null if the node is not a string.</summary>
    public static string? AsText(JsonNode? node)
    {
        if (node is not JsonValue value)
            return null;
        if (value.TryGetValue<string>(out var text))
            return text;
        return value.GetValueKind() == JsonValueKind.String ? Reparse(value).GetString() : null;
    }

    /// <summary>Null if the node is not written as an integer, or is out of range.</summary>
    public static long? AsInteger(JsonNode? node)
    {
        if (node is not JsonValue value)
            return null;
        if (value.TryGetValue<long>(out var number))
            return number;
        if (value.TryGetValue<int>(out var small))
            return small;
        return value.GetValueKind() == JsonValueKind.Number && Reparse(value).TryGetInt64(out number) ? number : null;
    }

    /// <summary>Null if the node is not a finite number.</summary>
    public static double? AsNumber(JsonNode node) =>
        node.GetValueKind() == JsonValueKind.Number
        && Reparse(node).TryGetDouble(out var number)
        && double.IsFinite(number)
            ? number
            : null;

    static JsonElement Reparse(JsonNode node) => JsonElement.Parse(node.ToJsonString());
}
