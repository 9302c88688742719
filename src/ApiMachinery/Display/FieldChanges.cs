using System.Text.Json.Nodes;
using Orchestrator.Model;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiMachinery.Display;

/// <summary>What differs between two versions of an object, field by field.</summary>
public static class FieldChanges
{
    /// <summary>Longer values are cut: a line is to be read.</summary>
    const int MaxValueLength = 80;

    /// <summary>Changes with every write, or repeats what other fields say.</summary>
    static readonly string[] Bookkeeping =
    [
        "metadata.resourceVersion",
        "metadata.generation",
        "metadata.uid",
        "metadata.creationTimestamp",
        "metadata.annotations[kubectl.kubernetes.io/last-applied-configuration]",
    ];

    /// <param name="withStatus">Also what was observed.</param>
    public static IEnumerable<string> Between(Resource before, Resource after, bool withStatus) =>
        Between(Flat(JsonOf(before)), Flat(JsonOf(after)), withStatus, before is Secret).Select(TerminalText.Line);

    /// <summary>For objects whose secret values are masked already.</summary>
    public static IEnumerable<string> Between(JsonObject before, JsonObject after) =>
        Between(Flat(before), Flat(after), withStatus: true, isSecret: false);

    static JsonNode? JsonOf(Resource resource) => JsonNode.Parse(ModelJson.Encode(resource));

    static IEnumerable<string> Between(
        SortedDictionary<string, string> old,
        SortedDictionary<string, string> now,
        bool withStatus,
        bool isSecret
    )
    {
        foreach (var path in old.Keys.Union(now.Keys, StringComparer.Ordinal).Order(StringComparer.Ordinal))
        {
            if (Bookkeeping.Contains(path) || (!withStatus && path.StartsWith("status", StringComparison.Ordinal)))
                continue;
            var (was, became) = (old.GetValueOrDefault(path), now.GetValueOrDefault(path));
            if (was == became)
                continue;
            if (isSecret && path.StartsWith("data", StringComparison.Ordinal))
            {
                yield return $"{path}: {(was is null ? "added" : became is null ? "removed" : "changed")} (a Secret's values are not shown)";
                continue;
            }

            yield return (was, became) switch
            {
                (null, _) => $"{path}: {Short(became)}",
                (_, null) => $"{path}: {Short(was)} -> (gone)",
                _ => $"{path}: {Short(was)} -> {Short(became)}",
            };
        }
    }

    static SortedDictionary<string, string> Flat(JsonNode? json)
    {
        var flat = new SortedDictionary<string, string>(StringComparer.Ordinal);
        Add(json, "");
        return flat;

        void Add(JsonNode? node, string path)
        {
            switch (node)
            {
                case JsonObject fields:
                    foreach (var (name, value) in fields)
                        Add(
                            value,
                            path.Length == 0 ? name
                                : name.AsSpan().IndexOfAny('.', '/') < 0 ? $"{path}.{name}"
                                : $"{path}[{name}]"
                        );
                    break;
                case JsonArray items:
                    for (var i = 0; i < items.Count; i++)
                        Add(
                            items[i],
                            $"{path}[{Label(items[i]) ?? i.ToString(System.Globalization.CultureInfo.InvariantCulture)}]"
                        );
                    break;
                default:
                    flat[path] = node?.ToString() ?? "null";
                    break;
            }
        }
    }

    static string? Short(string? text) =>
        text is null || text.Length <= MaxValueLength ? text : text[..MaxValueLength] + "...";

    /// <summary>What people call an item of a list by.</summary>
    static string? Label(JsonNode? item) =>
        item is JsonObject fields
        && (fields["name"] ?? fields["type"]) is JsonValue name
        && name.TryGetValue<string>(out var text)
            ? text
            : null;
}
