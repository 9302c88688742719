using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Manifests;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Compose.Syntax;

/// <summary>Reads and builds YAML nodes, which keep their file and line through every merge.</summary>
static class Nodes
{
    public static Node? Get(this Node? node, string key) => (node as MappingNode)?.Find(key);

    public static IReadOnlyList<MappingEntry> Entries(this Node? node) => (node as MappingNode)?.Entries ?? [];

    public static IReadOnlyList<Node> Items(this Node? node) => (node as SequenceNode)?.Items ?? [];

    public static string? Text(this Node? node) =>
        node is ScalarNode { Kind: not ScalarKind.Null } text ? text.Text : null;

    public static bool IsNull(this Node node) => node is ScalarNode { Kind: ScalarKind.Null };

    public static ScalarNode Null(Place place) => new(place, "", ScalarKind.Null);

    public static ScalarNode Scalar(Place place, string text) => new(place, text, ScalarKind.Text);

    public static ScalarNode Scalar(Place place, bool value) =>
        new(place, value ? "true" : "false", ScalarKind.Boolean);

    public static ScalarNode Scalar(Place place, long value) =>
        new(place, value.ToString(CultureInfo.InvariantCulture), ScalarKind.Integer);

    /// <summary>Leaves out keys without a value.</summary>
    public static MappingNode Mapping(Place place, params IEnumerable<(string Key, Node? Value)> entries) =>
        new(
            place,
            [
                .. entries
                    .Where(each => each.Value is not null)
                    .Select(each => new MappingEntry(place, each.Key, each.Value!)),
            ]
        );

    /// <summary>Sets a key, or removes it if the value is null.</summary>
    public static Node With(this Node node, string key, Node? value)
    {
        List<MappingEntry> entries = [.. node.Entries()];
        var index = entries.FindIndex(entry => entry.Key == key);
        if (value is null)
            entries.RemoveAll(entry => entry.Key == key);
        else if (index >= 0)
            entries[index] = entries[index] with { Value = value };
        else
            entries.Add(new(value.Place, key, value));
        return new MappingNode(node.Place, entries) { Tag = node.Tag };
    }

    public static Node WithDefault(this Node node, string key, string text) =>
        node.Get(key) is null ? node.With(key, Scalar(node.Place, text)) : node;

    /// <summary>Changes the value of a key, if it is there.</summary>
    public static Node Change(this Node node, string key, Func<Node, Node?> change) =>
        node.Get(key) is { } value ? node.With(key, change(value)) : node;

    /// <summary>Changes each value of a mapping or item of a list, and removes those that become null.</summary>
    public static Node Map(this Node node, Func<string, Node, Node?> change) =>
        node switch
        {
            MappingNode mapping => mapping with
            {
                Entries =
                [
                    .. from entry in mapping.Entries
                    let value = change(entry.Key, entry.Value)
                    where value is not null
                    select entry with
                    {
                        Value = value,
                    },
                ],
            },
            SequenceNode list => list with
            {
                Items = [.. list.Items.Select((item, i) => change($"[{i}]", item)).OfType<Node>()],
            },
            _ => node,
        };

    public static string Below(string path, string key) =>
        InputLimits.Shorten(path.Length == 0 || key.StartsWith('[') ? path + key : $"{path}.{key}");

    /// <summary>With dollar signs doubled, so that it reads the same again.</summary>
    public static JsonNode? ToJson(this Node node) =>
        node switch
        {
            MappingNode mapping => new JsonObject(
                mapping.Entries.Select(entry => KeyValuePair.Create(entry.Key, entry.Value.ToJson()))
            ),
            SequenceNode list => new JsonArray([.. list.Items.Select(ToJson)]),
            ScalarNode { Kind: ScalarKind.Boolean, Text: "true" or "false" } flag => flag.Text == "true",
            ScalarNode { Kind: ScalarKind.Integer } number when Scalars.WholeNumberOf(number) is { } whole => whole,
            ScalarNode { Kind: ScalarKind.Float } number => Scalars.FloatOf(number.Text),
            _ => node.Text()?.Replace("$", "$$", StringComparison.Ordinal),
        };
}
