using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Orchestrator.Manifests.Checking;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;

namespace Orchestrator.Manifests.Merging;

/// <summary>Gives back to an object what a client dropped because its own records do not declare it.</summary>
public static class UndeclaredFields
{
    public static Resource CarryOver(Resource wanted, Resource live)
    {
        var stored = ModelJson.Encode(live);
        if (live is Unstructured || stored.Length == ModelJson.EncodeDeclared(live).Length)
            return wanted;
        var (json, record) = (JsonNode.Parse(ModelJson.Encode(wanted)), ModelJson.SchemaOf(live.GetType()));
        CarryOver(json, JsonNode.Parse(stored), record, key: null);
        return (Resource)json.Deserialize(record)!; // it is an object
    }

    static void CarryOver(JsonNode? wanted, JsonNode? live, JsonTypeInfo schema, MergeKeyAttribute? key)
    {
        if ((wanted, live, schema.Kind) is (JsonObject into, JsonObject from, JsonTypeInfoKind.Object))
        {
            foreach (var (name, value) in from)
            {
                if (Field.Find(schema, name) is { } property && !AddedAttribute.IsOn(property))
                    CarryOver(
                        into[name],
                        value,
                        Field.SchemaOf(Field.TypeOf(property)),
                        property.Said<MergeKeyAttribute>()
                    );
                else
                    into.TryAdd(name, value?.DeepClone());
            }
        }
        else if ((wanted, live, schema.ElementType) is (JsonArray items, JsonArray had, { } element))
        {
            var keys = key is null ? null : new ElementKeys(schema, key);
            // Elements without a key are the same ones only while the list keeps its length.
            for (var i = 0; i < items.Count; i++)
            {
                var same =
                    keys is not null ? keys.Find(had, items[i])
                    : had.Count == items.Count ? had[i]
                    : null;
                CarryOver(items[i], same, Field.SchemaOf(element), key: null);
            }
        }
    }
}
