using System.Buffers.Text;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Google.Protobuf;

namespace Orchestrator.ApiServer.Expressions;

/// <summary>JSON as values of expressions. Fields are converted on first use, so a view is not thread-safe.</summary>
public static partial class CelJson
{
    /// <param name="schema">The OpenAPI schema of a custom resource's value. A string that breaks its format stays a string.</param>
    public static object? From(JsonNode? value, JsonObject? schema = null) =>
        value?.GetValueKind() switch
        {
            JsonValueKind.Object => new ObjectView(value.AsObject(), schema),
            JsonValueKind.Array => FromArray(value.AsArray(), schema),
            JsonValueKind.String => FromString(value.ToString(), schema?["format"]?.ToString()),
            JsonValueKind.Number => FromNumber(value.ToJsonString(), schema?["type"]?.ToString()),
            JsonValueKind.True => true,
            JsonValueKind.False => false,
            _ => null,
        };

    /// <summary>The property that a field selector names, such as <c>a-b</c> for <c>a__dash__b</c>.</summary>
    internal static string Unescape(string name) =>
        Escapes()
            .Replace(name, match => match.Groups[1].Value switch
                {
                    "underscores" => "__",
                    "dot" => ".",
                    "dash" => "-",
                    "slash" => "/",
                    var keyword => match.Length == name.Length ? keyword : match.Value,
                });

    static object FromArray(JsonArray array, JsonObject? schema)
    {
        var items = array.Select(item => From(item, schema?["items"] as JsonObject));
        return schema?["x-kubernetes-list-type"]?.ToString() is "set" or "map"
            ? new UnorderedList(
                items,
                [.. (schema["x-kubernetes-list-map-keys"] as JsonArray ?? []).Select(key => $"{key}")]
            )
            : items.ToArray();
    }

    static object FromString(string text, string? format) =>
        format switch
        {
            "byte" when Base64.IsValid(text) => ByteString.FromBase64(text),
            "duration" => TimeFunctions.ParseDuration(text, withDays: true),
            "date" => TimeFunctions.ParseTimestamp($"{text}T00:00:00Z"),
            "date-time" => TimeFunctions.ParseTimestamp(text.ToUpperInvariant()),
            _ => (object?)null,
        } ?? text;

    static object FromNumber(string text, string? type)
    {
        if (type != "number" && long.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var whole))
            return whole;
        return double.Parse(text, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex("__([a-z]+)__")]
    private static partial Regex Escapes();

    sealed class ObjectView(JsonObject json, JsonObject? schema) : CelMap
    {
        readonly JsonObject? _properties = schema?["properties"] as JsonObject;
        readonly Dictionary<string, object?> _converted = [];

        public override int Count => _properties is null ? json.Count : Keys.Count();

        public override IEnumerable<object> Keys => json.Where(each => IsSet(each.Value)).Select(each => each.Key);

        public override bool TryGet(object key, out object? value)
        {
            value = null;
            if (key is not string name)
                return false;
            if (_converted.TryGetValue(name, out value))
                return true;
            var property = _properties is null || json.ContainsKey(name) ? name : Unescape(name);
            if (!json.TryGetPropertyValue(property, out var node) || !IsSet(node))
                return false;
            _converted[name] = value = From(
                node,
                (_properties?[property] ?? schema?["additionalProperties"]) as JsonObject
            );
            return true;
        }

        // A field that is null counts as absent; a map's entry does not.
        bool IsSet(JsonNode? node) => node is not null || _properties is null;
    }
}

/// <summary>A list of type set or map: equality ignores the order, and concatenation merges.</summary>
/// <param name="keys">Empty for a set.</param>
sealed class UnorderedList(IEnumerable<object?> items, string[] keys) : List<object?>(items)
{
    public UnorderedList Merge(IEnumerable<object?> others, CelBudget budget)
    {
        var merged = new UnorderedList(this, keys);
        foreach (var other in others)
        {
            if (merged.FindIndex(item => CelValues.ItemsEqual(KeyOf(item), KeyOf(other), budget)) is >= 0 and var index)
                merged[index] = other;
            else
                merged.Add(other);
        }

        return merged;
    }

    object? KeyOf(object? item) =>
        keys.Length > 0 && item is CelMap map
            ? Array.ConvertAll(keys, key => map.TryGet(key, out var value) ? value : null)
            : item;
}
