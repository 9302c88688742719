using System.Globalization;
using Orchestrator.Compose.Syntax;
using Orchestrator.Manifests;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Compose.Conversion;

/// <summary>
/// A key of a loaded project, which may be absent. Looking it up records it as handled, so that every key that no code
/// asks for is reported and none is ignored in silence.
/// </summary>
sealed class Setting(
    Node? node,
    Place place,
    string name,
    string path,
    HashSet<string> handled,
    Diagnostics diagnostics
)
{
    Dictionary<string, Setting>? _keys;

    public Node? Node => node;

    public Place Place => place;

    /// <summary>The last part of its path.</summary>
    public string Name => name;

    public string Path => path;

    public bool Exists => node is not null;

    public string? Text => node.Text() is { Length: > 0 } text ? text : null;

    public bool IsTrue => Text == "true";

    public bool IsFalse => Text == "false";

    /// <summary>Whether it only names what Docker does anyway, such as <c>ipam: {driver: default}</c>.</summary>
    public bool IsDefault =>
        Text == "default"
        || (node.Entries() is [{ Key: "driver" } only] && only.Value.Text() is "default" or "json-file" or "local");

    /// <summary>For keys that the schema has checked as numbers or sizes.</summary>
    public long? Integer => Text is null ? null : long.Parse(Text, CultureInfo.InvariantCulture);

    public double? Number => Text is null ? null : double.Parse(Text, CultureInfo.InvariantCulture);

    /// <summary>Of a duration, rounded up.</summary>
    public int? Seconds =>
        Text is not null && Units.Seconds(Text) is { } seconds ? (int)decimal.Ceiling(seconds) : null;

    /// <summary>Remembered, because every service looks up the others' keys.</summary>
    public Setting this[string key] => (_keys ??= []).TryGetValue(key, out var known) ? known : _keys[key] = Find(key);

    public IReadOnlyList<Setting> Entries => field ??= [.. node.Entries().Select(Child).Select(Handle)];

    public IReadOnlyList<Setting> Items => field ??= [.. Children().Select(Handle)];

    public IReadOnlyList<string> Texts => field ??= [.. Items.Select(item => item.Node.Text() ?? "")];

    public void Error(string message) => diagnostics.Error(place, path, message);

    public void Warn(string message) => diagnostics.Warn(place, path, message);

    /// <summary>Records everything inside it as handled.</summary>
    public void Accept()
    {
        foreach (var child in Items)
            child.Accept();
    }

    /// <summary>The keys right inside it that have been asked for.</summary>
    public IEnumerable<Setting> Handled() => Children().Where(child => handled.Contains(child.Path));

    /// <summary>The outermost keys inside it that nobody asked for, and that ask for something.</summary>
    public IEnumerable<Setting> Unhandled() =>
        Children()
            .Where(child =>
                child.Node
                    is not (
                        ScalarNode { Kind: ScalarKind.Null }
                        or MappingNode { Entries: [] }
                        or SequenceNode { Items: [] }
                    )
            )
            .SelectMany(child => handled.Contains(child.Path) ? child.Unhandled() : [child]);

    Setting Find(string key) =>
        Handle(Child(node.Entries().FirstOrDefault(entry => entry.Key == key) ?? new(place, key, null!))); // absent

    IEnumerable<Setting> Children() =>
        node.Entries()
            .Concat(node.Items().Select((item, i) => new MappingEntry(item.Place, $"[{i}]", item)))
            .Select(Child);

    Setting Child(MappingEntry entry) =>
        new(entry.Value, entry.Place, entry.Key, Nodes.Below(path, entry.Key), handled, diagnostics);

    Setting Handle(Setting child)
    {
        handled.Add(child.Path);
        return child;
    }
}
