using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;

namespace Orchestrator.ApiMachinery.Patching;

/// <summary>Reads, compares and copies JSON nodes the same way whether they were parsed or built.</summary>
public static class JsonValues
{
    /// <summary>The default limit of the JSON parser. It bounds the recursion over a request body.</summary>
    public const int MaxInputDepth = 64;

    public static JsonValueKind KindOf(JsonNode? node) => node?.GetValueKind() ?? JsonValueKind.Null;

    /// <summary>Null unless the node is a string.</summary>
    public static string? TextOf(JsonNode? node)
    {
        if (node is not JsonValue value || value.GetValueKind() != JsonValueKind.String)
            return null;
        return value.TryGetValue<string>(out var text) ? text : (string?)JsonNode.Parse(value.ToJsonString());
    }

    /// <summary>Null unless the node is an object that has the field.</summary>
    public static JsonNode? Field(JsonNode? node, string name) => (node as JsonObject)?[name];

    /// <summary>One spelling for each number, so that 80, 80.0 and 8e1 are the same key.</summary>
    public static string NumberText(JsonNode number)
    {
        if (number.AsValue().TryGetValue<long>(out var integer))
            return integer.ToString(CultureInfo.InvariantCulture);
        var text = number.ToJsonString();
        if (long.TryParse(text, CultureInfo.InvariantCulture, out integer))
            return integer.ToString(CultureInfo.InvariantCulture);
        var real = double.Parse(text, CultureInfo.InvariantCulture);
        if (!double.IsFinite(real))
            return text;
        return real.ToString(
            double.IsInteger(real) && Math.Abs(real) < 1e21 ? "F0" : "R",
            CultureInfo.InvariantCulture
        );
    }

    /// <summary>Unlike <see cref="JsonNode.DeepEquals"/>, this accepts any exponent.</summary>
    public static bool Equal(JsonNode? left, JsonNode? right)
    {
        switch (left, right)
        {
            case (JsonObject one, JsonObject other):
                if (one.Count != other.Count)
                    return false;
                for (var i = 0; i < one.Count; i++)
                    if (
                        one.GetAt(i) is var (name, value)
                        && !(other.TryGetPropertyValue(name, out var match) && Equal(value, match))
                    )
                        return false;
                return true;
            case (JsonArray one, JsonArray other):
                for (var i = 0; i < one.Count && i < other.Count; i++)
                    if (!Equal(one[i], other[i]))
                        return false;
                return one.Count == other.Count;
        }

        return KindOf(left) == KindOf(right)
            && KindOf(left) switch
            {
                JsonValueKind.String => SameText((JsonValue)left!, (JsonValue)right!), // strings are not null
                JsonValueKind.Number => NumberText(left!) == NumberText(right!), // numbers are not null
                _ => true,
            };
    }

    /// <summary>A scalar has depth 0.</summary>
    public static int DepthOf(JsonNode? node) =>
        node switch
        {
            JsonObject fields => 1 + fields.Select(each => DepthOf(each.Value)).DefaultIfEmpty().Max(),
            JsonArray items => 1 + items.Select(DepthOf).DefaultIfEmpty().Max(),
            _ => 0,
        };

    /// <summary>About the length of the node as compact JSON.</summary>
    public static long SizeOf(JsonNode? node) =>
        node switch
        {
            JsonObject fields => 2 + fields.Sum(each => each.Key.Length + 4 + SizeOf(each.Value)),
            JsonArray items => 2 + items.Sum(each => 1 + SizeOf(each)),
            _ => TextOf(node)?.Length + 2 ?? node?.ToJsonString().Length ?? 4,
        };

    /// <summary>A copy without the fields that are null, at any depth.</summary>
    public static JsonNode? WithoutNulls(JsonNode? node) =>
        node switch
        {
            JsonObject fields => new JsonObject(
                fields
                    .Where(each => each.Value is not null)
                    .Select(each => KeyValuePair.Create(each.Key, WithoutNulls(each.Value)))
            ),
            JsonArray items => new JsonArray([.. items.Select(WithoutNulls)]),
            _ => node?.DeepClone(),
        };

    /// <summary>Rejects what the lazy parser lets through and later throws on: duplicate keys and broken UTF-16.</summary>
    public static void RequireReadable(JsonNode? node)
    {
        if (!IsReadable(node))
            throw ApiException.BadRequest(
                $"error decoding patch: duplicate key, invalid string or number, or more than {MaxInputDepth} levels"
            );
    }

    /// <summary>Parses JSON that is embedded in a string.</summary>
    public static bool TryParse(string text, out JsonNode? node)
    {
        try
        {
            node = JsonNode.Parse(text);
            return IsReadable(node);
        }
        catch (Exception error) when (error is JsonException or ArgumentException)
        {
            node = null;
            return false;
        }
    }

    /// <summary>Compact JSON as Go writes it: sorted keys and escaped HTML. Equal values have equal text.</summary>
    public static string Canonical(JsonNode? node) => Write(new StringBuilder(), node).ToString();

    /// <summary>A string in quotes, for a message.</summary>
    public static string Quote(string text) => WriteText(new StringBuilder(), text, escapeHtml: false).ToString();

    /// <summary>One field of a <see cref="Canonical"/> object.</summary>
    internal static void WriteMember(StringBuilder json, string name, JsonNode? value) =>
        Write(WriteText(json, name, escapeHtml: true).Append(':'), value);

    // Without making a string of a parsed value.
    static bool SameText(JsonValue left, JsonValue right) =>
        (left.TryGetValue(out JsonElement one), right.TryGetValue(out JsonElement other)) switch
        {
            (true, true) => JsonElement.DeepEquals(one, other),
            (true, false) => one.ValueEquals(TextOf(right)),
            (false, true) => other.ValueEquals(TextOf(left)),
            _ => TextOf(left) == TextOf(right),
        };

    static bool IsReadable(JsonNode? node)
    {
        try
        {
            return Visit(node, MaxInputDepth);
        }
        catch (Exception error) when (error is ArgumentException or InvalidOperationException)
        {
            return false;
        }

        static bool Visit(JsonNode? node, int levels)
        {
            for (var i = 0; node is JsonObject fields && i < fields.Count; i++)
                if (levels == 0 || !Visit(fields.GetAt(i).Value, levels - 1))
                    return false;
            for (var i = 0; node is JsonArray items && i < items.Count; i++)
                if (levels == 0 || !Visit(items[i], levels - 1))
                    return false;
            return KindOf(node) switch
            {
                JsonValueKind.Object or JsonValueKind.Array => levels > 0,
                JsonValueKind.Number => node!.AsValue().TryGetValue<long>(out _) // a number is not null
                    || double.IsFinite(double.Parse(node.ToJsonString(), CultureInfo.InvariantCulture)),
                JsonValueKind.String => TextOf(node) is not null,
                _ => true,
            };
        }
    }

    static StringBuilder Write(StringBuilder json, JsonNode? node)
    {
        var separator = "";
        switch (node)
        {
            case null:
                return json.Append("null");
            case JsonObject fields:
                json.Append('{');
                foreach (var (name, value) in fields.OrderBy(each => each.Key, StringComparer.Ordinal))
                {
                    WriteMember(json.Append(separator), name, value);
                    separator = ",";
                }
                return json.Append('}');
            case JsonArray items:
                json.Append('[');
                foreach (var item in items)
                {
                    Write(json.Append(separator), item);
                    separator = ",";
                }
                return json.Append(']');
        }

        if (TextOf(node) is { } text)
            return WriteText(json, text, escapeHtml: true);
        return json.Append(KindOf(node) == JsonValueKind.Number ? NumberText(node) : node.ToJsonString());
    }

    static StringBuilder WriteText(StringBuilder json, string text, bool escapeHtml)
    {
        json.Append('"');
        foreach (var character in text)
        {
            if (character is '"' or '\\')
                json.Append('\\').Append(character);
            else if (character is '\n' or '\r' or '\t')
                json.Append('\\').Append("nrt"["\n\r\t".IndexOf(character)]);
            else if (character is < ' ' or '\u2028' or '\u2029' || (escapeHtml && character is '<' or '>' or '&'))
                json.Append(CultureInfo.InvariantCulture, $"\\u{(int)character:x4}");
            else
                json.Append(character);
        }
        return json.Append('"');
    }
}
