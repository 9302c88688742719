using System.Text.Json.Nodes;

namespace Orchestrator.Testing.Kubernetes;

static class JsonDifferences
{
    /// <summary>One line for each difference, starting with its path.</summary>
    /// <param name="ordered">Whether the order of fields counts.</param>
    public static IEnumerable<string> Between(JsonNode? upstream, JsonNode? ours, bool ordered = true, string path = "")
    {
        if (upstream is JsonArray left && ours is JsonArray right && left.Count == right.Count)
            return left.SelectMany((item, index) => Between(item, right[index], ordered, $"{path}[{index}]"));
        if (upstream is not JsonObject theirs || ours is not JsonObject mine)
            return JsonNode.DeepEquals(upstream, ours) ? [] : [$"{path}: upstream {Show(upstream)}, ours {Show(ours)}"];

        var (theirKeys, myKeys) = (theirs.Select(each => each.Key).ToList(), mine.Select(each => each.Key).ToList());
        var shared = theirKeys.Intersect(myKeys).ToList();
        return
        [
            .. theirKeys.Except(myKeys).Select(key => $"{path}.{key}: only upstream, {Show(theirs[key])}"),
            .. myKeys.Except(theirKeys).Select(key => $"{path}.{key}: only ours, {Show(mine[key])}"),
            .. !ordered || shared.SequenceEqual(myKeys.Intersect(theirKeys))
                ? []
                : (string[])[$"{path}: ours has the order {string.Join(' ', myKeys)}"],
            .. shared.SelectMany(key => Between(theirs[key], mine[key], ordered, $"{path}.{key}")),
        ];
    }

    public static void AssertNone(IEnumerable<string> differences, string context = "")
    {
        var all = differences.Distinct().ToList();
        Assert.True(all.Count == 0, $"{all.Count} differences {context}\n{string.Join('\n', all.Take(60))}");
    }

    static string Show(JsonNode? node) =>
        node?.ToJsonString() is { } text ? text[..Math.Min(text.Length, 300)] : "null";
}
