using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orchestrator.Manifests;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Provisioning;

/// <summary>A host's configuration file. Only one marked block of it is ours; all other lines are the operator's.</summary>
public sealed partial class HostConfig
{
    public const string Path = "/etc/orchd/config.yaml";
    public const string DefaultDataDirectory = "/var/lib/orchd";
    public const string DefaultPort = "6440";

    const string Begin = "# BEGIN orch cluster up";
    const string End = "# END orch cluster up";

    readonly Match _block;

    public HostConfig(string text)
    {
        (Text, _block) = (text, Block().Match(text));
        List<Problem> problems = [];
        Dictionary<string, Setting> settings = [];
        var documents = YamlText.Read(Path, text.TrimStart('\uFEFF'), problems);
        if (documents is not ([] or [MappingNode]))
            problems.Add(new(new(Path, 1, 1), "", "expected one `name: value` per line"));
        foreach (var entry in documents.OfType<MappingNode>().SelectMany(each => each.Entries))
        {
            if (Setting.Of(entry) is not { } setting || !settings.TryAdd(entry.Key, setting))
                problems.Add(new(entry.Place, entry.Key, "is repeated, or is not a value or a list of values"));
        }

        var linesBefore = text.AsSpan(0, _block.Index).Count('\n');
        var lastLine = linesBefore + _block.ValueSpan.Count('\n');
        Managed = settings.Where(each => each.Value.Line > linesBefore && each.Value.Line <= lastLine).ToDictionary();
        HandWritten = settings.Except(Managed).ToDictionary();
        Problems = problems;
    }

    public string Text { get; }

    public IReadOnlyList<Problem> Problems { get; }

    public IReadOnlyDictionary<string, Setting> Managed { get; }

    public IReadOnlyDictionary<string, Setting> HandWritten { get; }

    public string DataDirectory => this["data-dir"]?.Text ?? DefaultDataDirectory;

    public string Port => this["port"]?.Text ?? DefaultPort;

    public Setting? this[string option] => Managed.GetValueOrDefault(option) ?? HandWritten.GetValueOrDefault(option);

    /// <summary>The file with these settings as its block, less those that are written by hand.</summary>
    public HostConfig With(IReadOnlyDictionary<string, Setting> settings)
    {
        JsonObject json = [];
        foreach (
            var (name, setting) in settings
                .Where(each => !HandWritten.ContainsKey(each.Key))
                .OrderBy(each => each.Key, StringComparer.Ordinal)
        )
            json[name] = setting.ToJson();
        var block =
            json.Count == 0
                ? ""
                : $"{Begin}: it rewrites this block and keeps all other lines.\n{YamlWriter.Write(json)}{End}\n";
        if (_block.Success)
            return new(Text.Remove(_block.Index, _block.Length).Insert(_block.Index, block));
        return block.Length == 0 ? this : new(Text + (Text is "" or [.., '\n'] ? "" : "\n") + block);
    }

    public IReadOnlyList<string> ChangesTo(HostConfig other) =>
        [
            .. Managed
                .Keys.Union(other.Managed.Keys)
                .Where(name => this[name]?.SameAs(other[name]) != true)
                .Order(StringComparer.Ordinal),
        ];

    [GeneratedRegex($@"^{Begin}.*?^{End}\r?\n?", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();
}
