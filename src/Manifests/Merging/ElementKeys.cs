using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Orchestrator.Manifests.Checking;
using Orchestrator.Model.Schema;

namespace Orchestrator.Manifests.Merging;

/// <summary>Finds the elements of a list again in another version of it, by the key that its schema names.</summary>
sealed class ElementKeys(JsonTypeInfo list, MergeKeyAttribute key)
{
    readonly Dictionary<JsonArray, ILookup<(string, string?)?, JsonNode?>> _indexes = [];

    /// <summary>The schema of an element.</summary>
    public JsonTypeInfo Element { get; } = Field.SchemaOf(list.ElementType!); // a list's schema has an element type

    /// <summary>The element with the same key; null when there is none. The list must not change afterwards.</summary>
    public JsonNode? Find(JsonArray? among, JsonNode? like)
    {
        if (among is null || Of(like) is not { } wanted) return null;
        if (!_indexes.TryGetValue(among, out var index)) _indexes[among] = index = among.ToLookup(Of);
        return index[wanted].FirstOrDefault();
    }

    public bool AreUnique(JsonArray? list) => list is null || list.DistinctBy(Of).Count() == list.Count;

    /// <summary>What people call an element by.</summary>
    public string NameOf(JsonNode? item) => item?[key.Name]?.ToString() ?? "";

    // A manifest may leave the second out, and mean its default.
    (string, string?)? Of(JsonNode? item) => item?[key.Name]?.ToJsonString() is not { } first ? null
        : (first, key.Second is { } second ? item[second]?.ToJsonString() ?? Field.Find(Element, second)?.Said<DefaultAttribute>()?.Json : null);
}
