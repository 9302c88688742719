using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.ServerSideApply;

/// <summary>
/// One step of a field path, as FieldsV1 writes it: <c>f:image</c> for a field, <c>k:{"name":"web"}</c> for an element
/// of a keyed list, <c>v:"x"</c> for an element of a set and <c>i:0</c> for an index.
/// </summary>
readonly record struct PathElement(string Text)
{
    /// <summary>In sort order.</summary>
    const string Prefixes = "fkvi";

    /// <summary>Null for a list element.</summary>
    public string? FieldName => Text[0] == 'f' ? Text[2..] : null;

    public static PathElement Field(string name) => new($"f:{name}");

    public static PathElement Item(JsonNode? item, Schema list)
    {
        if (list.ListType != ListType.Map || item is not JsonObject fields)
            return new($"v:{JsonValues.Canonical(item)}");
        var key = new JsonObject();
        foreach (var name in list.ListMapKeys)
        {
            if (fields.TryGetPropertyValue(name, out var value))
                key[name] = value?.DeepClone();
            else if (list.Items?.Fields.GetValueOrDefault(name)?.Default is { } fallback)
                key[name] = JsonNode.Parse(fallback.GetRawText());
        }
        return new($"k:{JsonValues.Canonical(key)}");
    }

    /// <summary>A prefix that a later version of Kubernetes may define. Readers skip it.</summary>
    public static bool HasUnknownPrefix(string text) => text is [var prefix, ':', ..] && !Prefixes.Contains(prefix);

    /// <summary>Null if the text is malformed.</summary>
    public static PathElement? Parse(string text)
    {
        if (text is ['f', ':', ..])
            return new PathElement(text);
        if (text is not [var prefix, ':', .. var json] || !JsonValues.TryParse(json, out var value))
            return null;
        var isValid = prefix switch
        {
            'k' => value is JsonObject,
            'i' => int.TryParse(json, CultureInfo.InvariantCulture, out _),
            _ => prefix == 'v',
        };
        return isValid ? new PathElement($"{prefix}:{JsonValues.Canonical(value)}") : null;
    }

    /// <summary>In the order of Kubernetes, where port 80 comes before port 443.</summary>
    public static string[] Sorted(IEnumerable<string> elements)
    {
        var sorted = elements.ToArray();
        if (sorted.Length < 2 || Array.TrueForAll(sorted, each => each[0] == 'f'))
            Array.Sort(sorted, StringComparer.Ordinal);
        else
            sorted =
            [
                .. sorted.OrderBy(
                    each => new PathElement(each).SortKey(),
                    Comparer<(double, string)[]>.Create(Compare)
                ),
            ];
        return sorted;
    }

    /// <summary>The elements of a list by the text of their keys.</summary>
    public static ILookup<string, JsonNode?> ItemsOf(JsonArray items, Schema list) =>
        items.ToLookup(item => Item(item, list).Text);

    /// <summary>As a conflict names it: <c>.image</c>, <c>[name="web"]</c>, <c>[="x"]</c>.</summary>
    public override string ToString() =>
        Text[0] switch
        {
            'f' => $".{FieldName}",
            'k' => $"[{string.Join(',', Keys().Select(each => $"{each.Key}={Display(each.Value)}"))}]",
            'v' => $"[={Display(Value())}]",
            _ => $"[{Text[2..]}]",
        };

    JsonNode? Value() => JsonValues.TryParse(Text[2..], out var value) ? value : Text[2..];

    JsonObject Keys() => Value() as JsonObject ?? [];

    (double, string)[] SortKey() =>
        Text[0] switch
        {
            'f' => [(0, Text)],
            'k' => [(1, ""), .. Keys().SelectMany(each => new[] { (0, each.Key), SortKey(each.Value) })],
            _ => [(Prefixes.IndexOf(Text[0]), ""), SortKey(Value())],
        };

    static (double, string) SortKey(JsonNode? value) =>
        JsonValues.KindOf(value) == JsonValueKind.Number
            ? (double.Parse(JsonValues.Canonical(value), CultureInfo.InvariantCulture), "")
            : (double.PositiveInfinity, JsonValues.TextOf(value) ?? JsonValues.Canonical(value));

    static int Compare((double Number, string Text)[] left, (double Number, string Text)[] right)
    {
        foreach (var (one, other) in left.Zip(right))
        {
            if (one.Number != other.Number)
                return one.Number.CompareTo(other.Number);
            if (one.Text != other.Text)
                return string.CompareOrdinal(one.Text, other.Text);
        }
        return left.Length.CompareTo(right.Length);
    }

    static string Display(JsonNode? value) =>
        JsonValues.TextOf(value) is { } text ? JsonValues.Quote(text) : JsonValues.Canonical(value);
}
