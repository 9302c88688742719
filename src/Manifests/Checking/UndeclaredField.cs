using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Manifests.Checking;

/// <summary>Checks a field that no record declares against upstream's schema, so that it can be stored as it is.</summary>
static class UndeclaredField
{
    /// <summary>The schema of the object that these fields lead to, or null. Lists and maps on the way are passed through.</summary>
    public static Schema? SchemaAt(Schema root, IEnumerable<string> fields)
    {
        var schema = root;
        foreach (var name in fields)
        {
            if (schema.Type == SchemaType.Any)
                break;
            if (!schema.Fields.TryGetValue(name, out var field))
                return null;
            for (schema = field.Schema; schema.Items is { } items; )
                schema = items;
        }

        return schema;
    }

    /// <summary>What is wrong with an entry of an object, by path from that object.</summary>
    public static IEnumerable<(string Path, string Message)> Check(MappingEntry entry, Schema parent)
    {
        List<string> unknown = [];
        try
        {
            ObjectDecoder.Decode(new JsonObject { [entry.Key] = NodeJson.From(entry.Value) }, parent, unknown);
            return unknown.Select(path => (path, "unknown field"));
        }
        catch (ApiException wrong)
        {
            return [(entry.Key, wrong.Message)];
        }
    }
}
