using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Codec;
using Orchestrator.ApiMachinery.Records;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Manifests.Checking;
using Orchestrator.Model.Workloads;

namespace Orchestrator.ApiServer.Writers;

/// <summary>Finds the fields of a client's object that are stored but have no effect: those that no record declares.</summary>
static class IneffectiveFields
{
    /// <summary>The paths of those that are new, or have another value than before.</summary>
    public static List<string> AddedIn(JsonObject document, JsonObject? before, FieldType record)
    {
        List<string> found = [];
        if (!record.IsUnstructured)
            Collect(document, before, record, null, found);
        return found;
    }

    static void Collect(JsonNode? node, JsonNode? before, FieldType record, ValuePath? path, List<string> found)
    {
        for (var i = 0; node is JsonArray items && i < items.Count; i++)
            Collect(
                items[i],
                before is JsonArray old && i < old.Count ? old[i] : null,
                record,
                new(path, null, i),
                found
            );
        for (var i = 0; node is JsonObject fields && i < fields.Count; i++)
        {
            var (name, value) = fields.GetAt(i);
            var isEnvelope =
                name is "status" or "apiVersion" or "kind"
                && (path is null || record.Stored.Type == typeof(ClaimTemplate));
            if (isEnvelope || value is null or JsonObject { Count: 0 })
                continue;
            if (record.RecordAt(name) is { } inner)
                Collect(value, before.Child(name), inner, new(path, name), found);
            else if (!record.HasEffect(name) && !JsonNode.DeepEquals(value, before.Child(name)))
                found.Add(ReadProblems.PathOf(new(path, name)));
        }
    }
}
