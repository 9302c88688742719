using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;

namespace Orchestrator.ApiMachinery.Patching;

/// <summary>Identifies and orders the elements of a list in a strategic merge patch.</summary>
/// <param name="mergeKey">Null for a list of scalars.</param>
/// <param name="stored">In place of the merge key, for a list of a record.</param>
sealed class ElementOrder(string field, string? mergeKey, ElementKeys? stored = null)
{
    public string KeyOf(JsonNode? element)
    {
        if (stored?.KeyOf(element) is { } known)
            return known;
        if (mergeKey is null)
            return element is JsonObject
                ? throw ApiException.BadRequest($"cannot merge lists without merge key for {field}")
                : JsonValues.Canonical(element);
        return element is JsonObject fields && fields.TryGetPropertyValue(mergeKey, out var key)
            ? JsonValues.Canonical(key)
            : throw ApiException.BadRequest($"an element of {field} does not contain declared merge key: {mergeKey}");
    }

    /// <summary>
    /// Puts the elements that the patch names in the patch's order. Each other element goes before the first of them
    /// that it preceded in the live list.
    /// </summary>
    public List<JsonNode?> Arrange(
        IEnumerable<JsonNode?> elements,
        IEnumerable<JsonNode?> patchOrder,
        IEnumerable<JsonNode?> liveOrder
    )
    {
        var (inPatch, inLive) = (Positions(patchOrder), Positions(liveOrder));
        var byIsNamed = elements
            .Select(each => (Element: each, Key: KeyOf(each)))
            .Select(each => (each.Element, each.Key, Live: inLive.GetValueOrDefault(each.Key, -1)))
            .ToLookup(each => inPatch.ContainsKey(each.Key));
        var others = byIsNamed[false].OrderBy(each => each.Live).ToList();
        var arranged = new List<JsonNode?>();
        var next = 0;
        foreach (var named in byIsNamed[true].OrderBy(each => inPatch[each.Key]))
        {
            while (next < others.Count && others[next].Live >= 0 && others[next].Live < named.Live)
                arranged.Add(others[next++].Element);
            arranged.Add(named.Element);
        }
        arranged.AddRange(others.Skip(next).Select(each => each.Element));
        return arranged;
    }

    /// <summary>The elements of a patch must appear in its <c>$setElementOrder</c>, in the same order.</summary>
    public void RequireSubsequence(IEnumerable<JsonNode?> elements, JsonArray order)
    {
        if (order.Count == 0)
            return;
        var next = 0;
        foreach (var key in elements.Select(KeyOf))
        {
            while (next < order.Count && KeyOf(order[next]) != key)
                next++;
            if (next++ == order.Count)
                throw ApiException.BadRequest(
                    $"the order of {field} in the patch doesn't match $setElementOrder/{field}"
                );
        }
    }

    /// <summary>The index of the first element with each key.</summary>
    public Dictionary<string, int> Positions(IEnumerable<JsonNode?> elements)
    {
        var positions = new Dictionary<string, int>();
        foreach (var (index, element) in elements.Index())
            positions.TryAdd(KeyOf(element), index);
        return positions;
    }
}
