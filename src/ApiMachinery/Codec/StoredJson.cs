using System.Collections;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Records;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Values;

namespace Orchestrator.ApiMachinery.Codec;

/// <summary>A stored value as its client wrote it: with <see cref="ExactValues"/> resolved, and nothing added.</summary>
public static class StoredJson
{
    public static JsonObject Of(Resource resource) =>
        SourceForm.Restore(resource, Of(resource, FieldTable.Of(resource))!.AsObject()); // a record is an object

    /// <summary>The same, but the top-level fields in <paramref name="except"/> may be missing.</summary>
    public static JsonObject Of(Resource resource, FieldType record, List<string> except)
    {
        if (except.Count == 0 || resource.OtherFields is not null || SourceForm.SpecOf(resource) is not null)
            return Of(resource);
        var json = new JsonObject();
        foreach (var field in record.Fields)
        {
            if (!except.Contains(field.Name))
                json[field.Name] = Of(field.ValueIn(resource), field.Type);
        }

        return json;
    }

    internal static JsonNode? Of(object? value, FieldType type) =>
        value switch
        {
            null => null,
            string text => text,
            bool flag => flag,
            int number => (long)number,
            long number => number,
            Enum or Quantity => value.ToString(),
            IntOrString either => (JsonNode?)either.Text ?? (long)either.Number,
            DateTimeOffset time => time.UtcDateTime.ToString("O", CultureInfo.InvariantCulture),
            JsonElement json => JsonScalars.NodeOf(json),
            IDictionary map => OfMap(map, type.Element),
            IEnumerable items when type.Shape == FieldShape.List => OfList(items, type.Element),
            _ => Serialized(value, type),
        };

    static JsonObject OfMap(IDictionary map, FieldType element)
    {
        var json = new JsonObject();
        for (var entries = map.GetEnumerator(); entries.MoveNext(); )
            json.Add((string)entries.Key, Of(entries.Value, element));
        return json;
    }

    static JsonArray OfList(IEnumerable items, FieldType element)
    {
        var json = new JsonArray();
        foreach (var item in items)
            json.Add(Of(item, element));
        return json;
    }

    static JsonNode? Serialized(object value, FieldType type)
    {
        var bytes = JsonSerializer.SerializeToUtf8Bytes(value, type.Stored);
        var json = JsonNode.Parse(bytes);
        if (type is { Shape: FieldShape.Record, IsUnstructured: false } && ExactValues.MayBeIn(bytes))
            ExactValues.Resolve(json!.AsObject(), type, apply: true); // a record is an object
        return json;
    }
}
