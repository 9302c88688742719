using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.Model.Values;

namespace Orchestrator.ApiServer.Documents;

/// <summary>A finding of our validation with the object that it is about, and the causes that it can become.</summary>
/// <param name="Document">Null if the object is not known.</param>
sealed record Finding(string Path, ErrorMessage Message, JsonObject? Document)
{
    /// <summary>Of a quoted value, since an error may have hundreds.</summary>
    const int MaxValueLength = 1024;

    static readonly JsonSerializerOptions Unescaped = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public string Kind => $"{Document?["kind"]}";

    public JsonNode? Value => Locate().Value;

    public string Text => $"{Value}";

    /// <summary>The last field of the path. The key of a map may have dots.</summary>
    public string Key => Locate().Key;

    public Finding Parent => At(Path[..Math.Max(0, Path.Length - Key.Length - 1)]);

    /// <summary>With the path as upstream writes that of a map's entry.</summary>
    public Finding Indexed => At($"{Parent.Path}[{Key}]");

    public Finding At(string path) => this with { Path = path };

    public FieldError Invalid(string detail) => Invalid(Value, detail);

    public FieldError Invalid(JsonNode? value, string detail) =>
        Cause("Invalid", "Invalid value", Quote(value), detail);

    public FieldError Required(string detail = "") => Cause("Required", "Required value", detail);

    public FieldError Forbidden(string detail) => Cause("Forbidden", "Forbidden", detail);

    public FieldError Duplicate() => Cause("Duplicate", "Duplicate value", Quote(Value));

    public FieldError NotFound() => Cause("NotFound", "Not found", Quote(Value));

    public FieldError TooLong(string detail) => Cause("TooLong", "Too long", detail);

    public FieldError Unsupported(params IEnumerable<string> supported) =>
        Cause(
            "NotSupported",
            "Unsupported value",
            Quote(Value),
            $"supported values: \"{string.Join("\", \"", supported)}\""
        );

    FieldError Cause(string type, params string[] parts) =>
        new($"FieldValue{type}", Path, string.Join(": ", parts.Where(each => each.Length > 0)));

    static string Quote(JsonNode? value)
    {
        var json = Encoding.UTF8.GetBytes(value?.ToJsonString(Unescaped) ?? "");
        return json.Length <= MaxValueLength
            ? Encoding.UTF8.GetString(json)
            : $"{Encoding.UTF8.GetString(json, 0, MaxValueLength)}...";
    }

    (string Key, JsonNode? Value) Locate()
    {
        if (Kind is "Secret" or "ConfigMap" && Path.Split('.', 2) is ["data" or "stringData" or "binaryData", ..] entry)
            return (entry[^1], null); // errors end up in logs, so they never quote these
        JsonNode? node = Document;
        var rest = Path;
        while (node is JsonObject map)
        {
            if (map.TryGetPropertyValue(rest, out var value))
                return (rest, value);
            var steps = rest.Split('.', 2);
            node =
                steps[0].Split('[', ']') is [var name, var number, ""]
                && int.TryParse(number, CultureInfo.InvariantCulture, out var index)
                    ? (map[name] as JsonArray)?.ElementAtOrDefault(index)
                    : map[steps[0]];
            if (steps.Length == 1)
                return (rest, node);
            rest = steps[1];
        }

        return (rest.Split('.')[^1], null);
    }
}
