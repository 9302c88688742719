using System.Buffers;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Model.Meta;

namespace Orchestrator.Reconcile;

/// <summary>Writes and reads the fields of objects whose kind has no record.</summary>
public static class JsonFields
{
    /// <summary>The fields that <paramref name="write"/> puts into an object.</summary>
    public static Dictionary<string, JsonElement> Build(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            write(json);
            json.WriteEndObject();
        }

        return JsonElement
            .Parse(buffer.WrittenSpan)
            .EnumerateObject()
            .ToDictionary(field => field.Name, field => field.Value);
    }

    /// <summary>Writes nothing for a null or empty text.</summary>
    public static void WriteText(this Utf8JsonWriter json, string name, string? value)
    {
        if (!string.IsNullOrEmpty(value))
            json.WriteString(name, value);
    }

    /// <summary>Writes an array of objects, or nothing if there are none.</summary>
    public static void WriteObjects<T>(this Utf8JsonWriter json, string name, IReadOnlyList<T> items, Action<T> write)
    {
        if (items.Count == 0)
            return;
        json.WriteStartArray(name);
        foreach (var item in items)
        {
            json.WriteStartObject();
            write(item);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    /// <summary>RFC 3339 in whole seconds, as upstream's metav1.Time.</summary>
    public static string Timestamp(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    public static JsonElement? Field(this JsonElement parent, string name) =>
        parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(name, out var value) ? value : null;

    public static string? Text(this JsonElement parent, string name) =>
        parent.Field(name) is { ValueKind: JsonValueKind.String } text ? text.GetString() : null;

    /// <summary>The strings of a list field.</summary>
    public static string[] Texts(this JsonElement parent, string name) =>
        [.. parent.Field(name).Items().Where(each => each.ValueKind == JsonValueKind.String).Select(each => $"{each}")];

    /// <summary>The object with a top-level field replaced, or removed for null.</summary>
    public static Unstructured WithField(this Unstructured resource, string name, JsonNode? value)
    {
        var fields = new Dictionary<string, JsonElement>(resource.OtherFields ?? []);
        if (value is null)
            fields.Remove(name);
        else
            fields[name] = JsonElement.Parse(value.ToJsonString());
        return resource with { OtherFields = fields };
    }

    public static IEnumerable<JsonElement> Items(this JsonElement? list) =>
        list is { ValueKind: JsonValueKind.Array } items ? items.EnumerateArray() : Enumerable.Empty<JsonElement>();
}
