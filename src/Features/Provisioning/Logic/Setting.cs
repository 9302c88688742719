using System.Text.Json.Nodes;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Provisioning;

/// <summary>The values of one option of orchd, as orchd reads them.</summary>
public sealed record Setting(IReadOnlyList<string> Values, int Line = 0)
{
    public string Text => string.Join(',', Values);

    public bool IsTrue => bool.TryParse(Text, out var value) && value;

    public bool SameAs(Setting? other) =>
        other is not null && (Values.SequenceEqual(other.Values) || (IsTrue && other.IsTrue));

    internal JsonNode ToJson() =>
        Values is [var only]
            ? JsonValue.Create(only)
            : new JsonArray([.. Values.Select(each => JsonValue.Create(each))]);

    /// <returns>Null if the value is nested too deeply.</returns>
    internal static Setting? Of(MappingEntry entry) =>
        entry.Value switch
        {
            ScalarNode one => new([one.Text], entry.Place.Line),
            SequenceNode list when list.Items.All(each => each is ScalarNode) => new(
                [.. list.Items.Cast<ScalarNode>().Select(each => each.Text)],
                entry.Place.Line
            ),
            MappingNode map when map.Entries.All(each => each.Value is ScalarNode) => new(
                [.. map.Entries.Select(each => $"{each.Key}={((ScalarNode)each.Value).Text}")],
                entry.Place.Line
            ),
            _ => null,
        };
}
