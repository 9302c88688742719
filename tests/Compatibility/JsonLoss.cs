using System.Text.Json.Nodes;

namespace Orchestrator.Compatibility;

/// <summary>Finds what a release wrote and today's code drops or changes. Added fields are allowed.</summary>
static class JsonLoss
{
    public static IEnumerable<string> Between(JsonNode? released, JsonNode? current, string path) =>
        (released, current) switch
        {
            (JsonObject before, JsonObject after) => before.SelectMany(field =>
                Between(field.Value, after[field.Key], $"{path}.{field.Key}")
            ),
            (JsonArray before, JsonArray after) when before.Count == after.Count => before.SelectMany(
                (item, index) => Between(item, after[index], $"{path}[{index}]")
            ),
            _ when JsonNode.DeepEquals(released, current) => [],
            (_, null) => [$"{path} is lost"],
            _ => [$"{path} was {released?.ToJsonString()} and is now {current.ToJsonString()}"],
        };

    /// <summary>Compares two sets of API objects, matched by kind, namespace and name.</summary>
    public static IEnumerable<string> Between(IEnumerable<JsonNode> released, IEnumerable<JsonNode> current)
    {
        var (before, after) = (released.ToDictionary(NameOf), current.ToDictionary(NameOf));
        Assert.NotEmpty(before);
        return before
            .SelectMany(each => Between(each.Value, after.GetValueOrDefault(each.Key), each.Key))
            .Concat(after.Keys.Except(before.Keys).Select(name => $"{name} was not there"));
    }

    public static string NameOf(JsonNode resource)
    {
        var metadata = resource["metadata"]!;
        return $"{resource["kind"]} {metadata["namespace"]}/{metadata["name"]}";
    }
}
