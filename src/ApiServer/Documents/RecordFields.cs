using System.Collections.Concurrent;
using System.Text.Json.Serialization.Metadata;
using Orchestrator.Model;

namespace Orchestrator.ApiServer.Documents;

/// <summary>Looks up the fields that a record declares, by their names in JSON.</summary>
static class RecordFields
{
    static readonly ConcurrentDictionary<JsonTypeInfo, Dictionary<string, JsonTypeInfo?>> Known = [];

    public static bool Declares(this JsonTypeInfo record, string name) => FieldsOf(record).ContainsKey(name);

    /// <summary>The record of a field or of its elements; null for maps, scalars and undeclared fields.</summary>
    public static JsonTypeInfo? RecordAt(this JsonTypeInfo record, string name) =>
        FieldsOf(record).GetValueOrDefault(name);

    static Dictionary<string, JsonTypeInfo?> FieldsOf(JsonTypeInfo record) =>
        Known.GetOrAdd(record, static each =>
            each.Properties.Where(field => !field.IsExtensionData).ToDictionary(field => field.Name, RecordOf)
        );

    static JsonTypeInfo? RecordOf(JsonPropertyInfo field)
    {
        var type = ModelJson.SchemaOf(field.PropertyType);
        if (type is { Kind: JsonTypeInfoKind.Enumerable, ElementType: { } element })
            type = ModelJson.SchemaOf(element);
        return type.Kind == JsonTypeInfoKind.Object ? type : null;
    }
}
