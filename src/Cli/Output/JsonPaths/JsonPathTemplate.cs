using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.JsonPaths;
using Orchestrator.Cli.Connection;

namespace Orchestrator.Cli.Output.JsonPaths;

/// <summary>
/// A template in kubectl's JSONPath dialect: text, expressions in braces, and <c>{range ...}{end}</c>. JSONPath libraries
/// implement RFC 9535, which has neither templates nor escaped dots, and differs in unions and quoted names.
/// </summary>
sealed class JsonPathTemplate
{
    /// <summary>Ranges recurse; nobody nests so many.</summary>
    const int MaxDepth = 16;

    readonly List<(IReadOnlyList<PathStep> Steps, JsonPathTemplate? Body)> _parts = [];

    JsonPathTemplate() { }

    /// <exception cref="CliException">It is no template.</exception>
    public static JsonPathTemplate Parse(string text)
    {
        List<JsonPathTemplate> open = [new()];
        for (var at = 0; at < text.Length; )
        {
            var parts = open[^1]._parts;
            if (text[at] != '{')
            {
                var next = text.IndexOf('{', at) is var brace and >= 0 ? brace : text.Length;
                parts.Add(([new PathStep.Literal(text[at..next])], null));
                at = next;
                continue;
            }

            var end = JsonPathParser.IndexOutside(text, "}", at);
            if (end < 0)
                throw new CliException($"invalid JSONPath {text[at..]}: a brace, bracket or quote is not closed");
            var expression = text[(at + 1)..end].Trim();
            at = end + 1;
            if (expression == "end")
                open.RemoveAt(
                    open.Count > 1 ? open.Count - 1 : throw new CliException("invalid JSONPath: {end} without {range}")
                );
            else if (expression.StartsWith("range", StringComparison.Ordinal))
            {
                open.Add(
                    open.Count <= MaxDepth
                        ? new()
                        : throw new CliException("invalid JSONPath: ranges are nested too deeply")
                );
                parts.Add((JsonPathParser.Parse(expression["range".Length..]), open[^1]));
            }
            else
                parts.Add((JsonPathParser.Parse(expression), null));
        }

        return open[0];
    }

    /// <exception cref="ApiMachinery.Errors.ApiException">An expression does not fit the value.</exception>
    public string Render(JsonNode? value) =>
        string.Concat(
            _parts.Select(part =>
            {
                var found = PathStep.Evaluate(part.Steps, [value]);
                return part.Body is { } body
                    ? string.Concat(found.Select(body.Render))
                    : string.Join(' ', found.Select(TextOf));
            })
        );

    /// <summary>A scalar as it is; anything else as compact JSON with sorted keys.</summary>
    static string TextOf(JsonNode? value)
    {
        if (value is JsonValue)
            return value.ToString();
        using var stream = new MemoryStream();
        using (
            var writer = new Utf8JsonWriter(
                stream,
                new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }
            )
        )
            Write(writer, value);
        return Encoding
            .UTF8.GetString(stream.ToArray())
            .Replace("<", "\\u003c")
            .Replace(">", "\\u003e")
            .Replace("&", "\\u0026"); // as Go does
    }

    static void Write(Utf8JsonWriter writer, JsonNode? value)
    {
        switch (value)
        {
            case JsonObject fields:
                writer.WriteStartObject();
                foreach (var (name, each) in fields.OrderBy(field => field.Key, StringComparer.Ordinal))
                {
                    writer.WritePropertyName(name);
                    Write(writer, each);
                }

                writer.WriteEndObject();
                break;
            case JsonArray items:
                writer.WriteStartArray();
                foreach (var each in items)
                    Write(writer, each);
                writer.WriteEndArray();
                break;
            case null:
                writer.WriteNullValue();
                break;
            default:
                value.WriteTo(writer);
                break;
        }
    }
}
