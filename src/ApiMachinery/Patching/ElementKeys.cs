using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Records;

namespace Orchestrator.ApiMachinery.Patching;

/// <summary>Identifies the elements of a record's list by its merge keys.</summary>
public sealed class ElementKeys
{
    readonly RecordField _list;
    readonly Dictionary<JsonArray, ILookup<string?, JsonNode?>> _indexes = [];

    ElementKeys(RecordField list) => _list = list;

    public FieldType Element => _list.Type.Element;

    /// <summary>Null unless the field is a list with merge keys.</summary>
    public static ElementKeys? Of(RecordField? field) => field is { MergeKeys.Count: > 0 } ? new(field) : null;

    /// <summary>The first element with the same key, or null. The list must not change afterwards.</summary>
    public JsonNode? Find(JsonArray? among, JsonNode? like)
    {
        if (among is null || KeyOf(like) is not { } wanted)
            return null;
        if (!_indexes.TryGetValue(among, out var index))
            _indexes[among] = index = among.ToLookup(KeyOf);
        return index[wanted].FirstOrDefault();
    }

    public bool AreUnique(JsonArray? list) => list is null || list.DistinctBy(KeyOf).Count() == list.Count;

    /// <summary>For messages.</summary>
    public string NameOf(JsonNode? item) => item?[_list.MergeKeys[0]]?.ToString() ?? "";

    /// <summary>Null without the first key. A manifest may leave out the second, and mean its default.</summary>
    internal string? KeyOf(JsonNode? item)
    {
        var first = JsonValues.Field(item, _list.MergeKeys[0])?.ToJsonString();
        return first is not null && _list.MergeKeys is [_, var second]
            ? $"{first},{item?[second]?.ToJsonString() ?? Element.Find(second)?.Default?.GetRawText()}"
            : first;
    }

    internal JsonObject KeysOnly(JsonNode? item) =>
        new(_list.MergeKeys.Select(name => KeyValuePair.Create(name, item?[name]?.DeepClone())));
}
