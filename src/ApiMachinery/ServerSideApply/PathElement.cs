using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.ServerSideApply;

/// <summary>
/// One step of a field path, as FieldsV1 writes it: <c>f:image</c> for a field, <c>k:{"name":"web"}</c> for an element
/// of a keyed list, <c>v:"x"</c> for an element of a set and <c>i:0</c> for an index.
/// </summary>
/// <param name="Name">What follows the colon. Keys and values are canonical JSON.</param>
readonly partial record struct PathElement(char Prefix, string Name)
{
    /// <summary>In sort order.</summary>
    const string Prefixes = "fkvi";

    const int MaxStackChars = 256;

    /// <summary>The order of Kubernetes, where port 80 comes before port 443.</summary>
    public static Comparer<(double, string)[]> SortKeyOrder { get; } = Comparer<(double, string)[]>.Create(Compare);

    /// <summary>Null for a list element.</summary>
    public string? FieldName => Prefix == 'f' ? Name : null;

    /// <summary>False for a prefix that a later version of Kubernetes may define. Readers skip it.</summary>
    public bool IsKnown => Prefixes.Contains(Prefix);

    /// <summary>Among such elements, the order of Kubernetes is that of their texts.</summary>
    public bool SortsAsText => Prefix == 'f' || (Prefix == 'k' && PlainKey().IsMatch(Name));

    public static PathElement Field(string name) => new('f', name);

    public static PathElement Item(JsonNode? item, Schema list)
    {
        if (list.ListType != ListType.Map || item is not JsonObject fields)
            return new('v', JsonValues.Canonical(item));
        var key = new StringBuilder("{", 48);
        foreach (var name in list.SortedMapKeys)
        {
            if (!fields.TryGetPropertyValue(name, out var value))
            {
                if (list.Items?.Fields.GetValueOrDefault(name)?.Default is not { } fallback)
                    continue;
                value = JsonScalars.NodeOf(fallback);
            }

            JsonValues.WriteMember(key.Append(key.Length > 1 ? "," : ""), name, value);
        }

        return new('k', key.Append('}').ToString());
    }

    /// <summary>Reads a name in FieldsV1. Null if it is malformed.</summary>
    public static PathElement? Parse(JsonProperty property)
    {
        if (
            JsonMarshal.GetRawUtf8PropertyName(property) is [(byte)'f', (byte)':', .. var raw]
            && !raw.Contains((byte)'\\')
        )
            return Field(Encoding.UTF8.GetString(raw));
        if (property.Name is not [var prefix, ':', .. var json])
            return null;
        if (
            prefix is not ('k' or 'v' or 'i')
            || (prefix == 'k' && (PlainKey().IsMatch(json) || PortKey().IsMatch(json)))
        )
            return new PathElement(prefix, json);
        var isValid =
            JsonValues.TryParse(json, out var value)
            && (prefix != 'k' || value is JsonObject)
            && (prefix != 'i' || int.TryParse(json, CultureInfo.InvariantCulture, out _));
        return isValid ? new PathElement(prefix, JsonValues.Canonical(value)) : null;
    }

    /// <summary>The elements of a list by their keys.</summary>
    public static ILookup<PathElement, JsonNode?> ItemsOf(JsonArray items, Schema list) =>
        items.ToLookup(item => Item(item, list));

    public static int Compare(PathElement one, PathElement other) =>
        one.Prefix != other.Prefix ? one.Prefix - other.Prefix : string.CompareOrdinal(one.Name, other.Name);

    public void WriteTo(Utf8JsonWriter writer)
    {
        var length = Name.Length + 2;
        var text = length <= MaxStackChars ? stackalloc char[length] : new char[length];
        (text[0], text[1]) = (Prefix, ':');
        Name.CopyTo(text[2..]);
        writer.WritePropertyName(text);
    }

    /// <summary>As a conflict names it: <c>.image</c>, <c>[name="web"]</c>, <c>[="x"]</c>.</summary>
    public override string ToString() =>
        Prefix switch
        {
            'f' => $".{Name}",
            'k' => $"[{string.Join(',', Keys().Select(each => $"{each.Key}={Display(each.Value)}"))}]",
            'v' => $"[={Display(Value())}]",
            _ => $"[{Name}]",
        };

    public (double, string)[] SortKey() =>
        Prefix switch
        {
            'f' => [(0, Name)],
            'k' => [(1, ""), .. Keys().SelectMany(each => new[] { (0, each.Key), SortKey(each.Value) })],
            _ => [(Prefixes.IndexOf(Prefix), ""), SortKey(Value())],
        };

    JsonNode? Value() => JsonValues.TryParse(Name, out var value) ? value : Name;

    JsonObject Keys() => Value() as JsonObject ?? [];

    // Nearly all keys have one of these two forms, which are canonical as they stand.
    [GeneratedRegex("""\A\{"[a-zA-Z]+":"[-a-zA-Z0-9_./:]*"\}\z""")]
    private static partial Regex PlainKey();

    [GeneratedRegex("""\A\{"(?:containerPort|port)":[1-9][0-9]{0,8},"protocol":"[A-Z]+"\}\z""")]
    private static partial Regex PortKey();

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
