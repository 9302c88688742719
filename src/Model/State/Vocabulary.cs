using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Model.Meta;

namespace Orchestrator.Model.State;

/// <summary>
/// All words that a release can read in a command: steps, kinds, fields, and values of fields that have only certain ones. A server of another release is told no word
/// that it does not have: it would drop a field that it does not know, and end at a kind, a step or a value.
/// </summary>
public sealed partial class Vocabulary
{
    /// <summary>In place of a field's name: any name.</summary>
    const string Any = "*";

    /// <summary>The type of what is not looked into.</summary>
    const string Anything = "";

    const int IdBytes = 16;

    // A type's words and the types of what is below them. "=Always" is a value, and "kind=Pod" the member of a union whose kind is Pod.
    readonly SortedDictionary<string, SortedDictionary<string, string>> _types;

    Vocabulary(SortedDictionary<string, SortedDictionary<string, string>> types)
    {
        _types = types;
        Text = new JsonObject(types.Select(static type => KeyValuePair.Create(type.Key, (JsonNode?)WordsOf(type.Value)))).ToJsonString();
        Id = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Text)).AsSpan(..IdBytes));
    }

    /// <summary>That of this program. A test generates it from the model, so that a server starts without building the schemas of kinds that it does not use.</summary>
    public static Vocabulary Own { get; } = Embedded();

    /// <summary>The same for the same words.</summary>
    public string Id { get; }

    /// <summary>For other servers, to be parsed.</summary>
    public string Text { get; }

    /// <exception cref="JsonException">It is not the text of a vocabulary.</exception>
    public static Vocabulary Parse(string text)
    {
        var types = JsonNode.Parse(text) as JsonObject ?? throw new JsonException("a vocabulary is an object");
        return new Vocabulary(new(types.ToDictionary(type => type.Key, type => Words(type.Value)), StringComparer.Ordinal));

        static SortedDictionary<string, string> Words(JsonNode? words) =>
            new((words as JsonObject ?? throw new JsonException("a type's words are an object")).ToDictionary(word => word.Key, word => word.Value?.GetValue<string>() ?? Anything), StringComparer.Ordinal);
    }

    /// <summary>What of a command is not in this vocabulary, and the command without it. The command is null where a step or a kind is not: there is none without that.</summary>
    /// <returns>The ways to what is unknown, such as <c>operations[0].resource.spec.hostUsers</c>.</returns>
    public (IReadOnlyList<string> Unknown, Command? Without) Read(Command command)
    {
        var json = JsonNode.Parse(ModelJson.Encode(command))!; // an object, never null
        Reading reading = new(_types);
        reading.Take(json, nameof(Command), "");
        return (reading.Unknown, reading.Unknown.Count == 0 ? command : reading.IsUnsayable ? null : ModelJson.Decode<Command>(Encoding.UTF8.GetBytes(json.ToJsonString())));
    }

    static JsonObject WordsOf(SortedDictionary<string, string> words) => new(words.Select(static word => KeyValuePair.Create(word.Key, (JsonNode?)word.Value)));

    static Vocabulary Embedded()
    {
        using StreamReader text = new(typeof(Vocabulary).Assembly.GetManifestResourceStream("vocabulary.json")!); // the project embeds it
        return Parse(text.ReadToEnd());
    }

    /// <summary>Goes through a command, and takes out what is not among the words.</summary>
    sealed class Reading(SortedDictionary<string, SortedDictionary<string, string>> types)
    {
        public List<string> Unknown { get; } = [];

        public bool IsUnsayable { get; private set; }

        /// <summary>False when whoever holds this has to do without it.</summary>
        public bool Take(JsonNode? node, string type, string path)
        {
            if (node is null || !types.TryGetValue(type, out var words)) return true;
            switch (node)
            {
                case JsonArray list:
                    var good = true;
                    for (var i = 0; i < list.Count; i++) good &= Take(list[i], type, $"{path}[{i}]");
                    return good;
                case JsonObject map when Discriminator(words) is { } field:
                    var member = $"{field}={(type == nameof(Resource) ? Kinds.StorageName($"{map["apiVersion"]}", $"{map[field]}") : map[field])}"; // another group's kind is another kind
                    // No wildcard for a kind that has a record here: the other release would store it under another key.
                    if (words.TryGetValue(member, out var of) || (Own.TypeOf(type, member) is null && words.TryGetValue($"{field}={Any}", out of))) return Take(map, of, path);
                    IsUnsayable = true;
                    return No($"{path} with {member}");
                case JsonObject map:
                    Take(map, words, path);
                    return true;
                default:
                    return !First(words).StartsWith('=') || words.ContainsKey($"={node}") || No($"{path}={node}");
            }
        }

        void Take(JsonObject map, SortedDictionary<string, string> words, string path)
        {
            foreach (var (name, value) in map.ToList())
            {
                var below = path.Length == 0 ? name : $"{path}.{name}";
                var isKnown = words.TryGetValue(name, out var type) || words.TryGetValue(Any, out type);
                if (isKnown ? !Take(value, type!, below) : !No(below)) map.Remove(name); // a known one has a type
            }
        }

        bool No(string what)
        {
            Unknown.Add(what);
            return false;
        }

        static string? Discriminator(SortedDictionary<string, string> words) => First(words).IndexOf('=', StringComparison.Ordinal) is var end and > 0 ? First(words)[..end] : null;

        static string First(SortedDictionary<string, string> words) => words.Count == 0 ? "" : words.Keys.First();
    }
}
