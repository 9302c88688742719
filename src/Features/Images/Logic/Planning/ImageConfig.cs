using System.Text.Json.Nodes;

namespace Orchestrator.Dockerfiles.Planning;

/// <summary>
/// A copy of an image's configuration document. Fields that no instruction sets stay as the base has them.
/// </summary>
sealed class ImageConfig
{
    readonly JsonObject _process;

    public ImageConfig(JsonObject document)
    {
        Document = document.DeepClone().AsObject();
        _process = Child(Document, "config");
        // Docker's classic builder recorded its own container there.
        foreach (var name in (string[])["container", "container_config", "docker_version", "id", "parent"])
            Document.Remove(name);
    }

    public JsonObject Document { get; }

    public string Text(string field) => TextOf(_process[field]) ?? "";

    public List<string> Texts(string field) =>
        [.. (_process[field] as JsonArray ?? []).Select(TextOf).OfType<string>()];

    public JsonObject Map(string field) => Child(_process, field);

    /// <param name="value">Null removes the field.</param>
    public void Set(string field, JsonNode? value)
    {
        if (value is null)
            _process.Remove(field);
        else
            _process[field] = value;
    }

    public void SetVariable(string name, string value)
    {
        if (_process["Env"] is not JsonArray all)
            _process["Env"] = all = [];
        var prefix = name + "=";
        JsonNode entry = JsonValue.Create(prefix + value);
        if (all.FirstOrDefault(each => TextOf(each)?.StartsWith(prefix, StringComparison.Ordinal) == true) is { } old)
            all[all.IndexOf(old)] = entry;
        else
            all.Add(entry);
    }

    public List<string> WithShell(string command) =>
        [.. Texts("Shell") is { Count: > 0 } shell ? shell : ["/bin/sh", "-c"], command];

    public static JsonArray ArrayOf(IEnumerable<string> texts) =>
        new([.. texts.Select(text => JsonValue.Create(text))]);

    static string? TextOf(JsonNode? node) =>
        node is JsonValue value && value.TryGetValue(out string? text) ? text : null;

    static JsonObject Child(JsonObject parent, string name)
    {
        if (parent[name] is not JsonObject child)
            parent[name] = child = [];
        return child;
    }
}
