using System.Text.Json.Nodes;

namespace Orchestrator.ApiServer.Writers;

/// <summary>Upstream reports unknown and duplicate fields in the order in which a body has them.</summary>
static class DocumentOrder
{
    /// <summary>A key that sorts a path, such as <c>spec.containers[0].name</c>, by its place.</summary>
    public static string Of(JsonNode? node, string path)
    {
        List<string> places = [];
        foreach (var step in path.Split(['.', '[', ']'], StringSplitOptions.RemoveEmptyEntries))
        {
            (var place, node) = node switch
            {
                JsonObject fields => (fields.IndexOf(step), fields[step]),
                JsonArray items when int.TryParse(step, provider: null, out var i) => (i, items.ElementAtOrDefault(i)),
                _ => (-1, null),
            };
            if (place < 0)
                break;
            places.Add($"{place:x8}");
        }

        return string.Concat(places);
    }
}
