using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Orchestrator.ApiServer.Documents;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;
using Orchestrator.Model.Workloads;

namespace Orchestrator.ApiServer.Writers;

/// <summary>Finds the fields of a client's object that are stored but have no effect: those that no record declares.</summary>
static class IneffectiveFields
{
    /// <summary>Each with its value, so that a caller can tell a new one from one that was there.</summary>
    public static IEnumerable<(string Path, string Value)> In(JsonObject document, JsonTypeInfo record) =>
        record.Type == typeof(Unstructured) ? [] : Below(document, record, "");

    static IEnumerable<(string, string)> Below(JsonObject json, JsonTypeInfo record, string prefix)
    {
        foreach (var (name, value) in json)
        {
            var isEnvelope =
                name is "status" or "apiVersion" or "kind"
                && (prefix.Length == 0 || record.Type == typeof(ClaimTemplate));
            if (isEnvelope || value is null or JsonObject { Count: 0 })
                continue;
            if (!record.Declares(name) && !ExtensionFieldsAttribute.Has(record.Type, name))
                yield return (prefix + name, value.ToJsonString());
            if (record.RecordAt(name) is not { } inner)
                continue;
            var items = value is JsonArray list ? list.Select((item, i) => (item, $"{name}[{i}]")) : [(value, name)];
            foreach (var (item, path) in items)
            {
                foreach (var found in item is JsonObject map ? Below(map, inner, $"{prefix}{path}.") : [])
                    yield return found;
            }
        }
    }
}
