using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.CustomResources;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiServer.CustomResources;

/// <summary>A value of a custom resource, with its schema and with what the stored object has in the same place.</summary>
readonly record struct SchemaValue(JsonNode? Node, StructuralSchema Schema, string Path)
{
    public JsonNode? Old { get; init; }

    /// <summary>False for a new value, and below a list whose items have no keys to match them by.</summary>
    public bool HasOld { get; init; }

    /// <summary>An unchanged value may keep breaking a rule that was added after it was stored (ratcheting).</summary>
    public bool IsUnchanged => HasOld && JsonValues.Equal(Node, Old);

    /// <summary>What identifies an item of a set or of a list with keys.</summary>
    public JsonNode? KeyOf(JsonNode? item) =>
        Schema.ListType == ListType.Map
            ? new JsonObject(
                Schema.ListMapKeys.Distinct().Select(name => KeyValuePair.Create(name, item.Child(name)?.DeepClone()))
            )
            : item;

    /// <summary>The fields or items that have a schema.</summary>
    /// <param name="bracketsKeys">Upstream writes a map's key as <c>[key]</c> in some errors and as <c>.key</c> in others.</param>
    public IEnumerable<SchemaValue> Children(bool bracketsKeys) =>
        Node switch
        {
            JsonObject fields => Fields(fields, bracketsKeys),
            JsonArray items when Schema.Items is { } schema => Items(items, schema),
            _ => [],
        };

    IEnumerable<SchemaValue> Fields(JsonObject fields, bool bracketsKeys)
    {
        foreach (var (name, value) in fields)
        {
            if (Schema.ForField(name) is not { } schema)
                continue;
            var path =
                bracketsKeys && schema == Schema.AdditionalProperties
                    ? $"{Path}[{name}]"
                    : FieldErrorList.Below(Path, name);
            yield return new(value, schema, path)
            {
                Old = Old.Child(name),
                HasOld = (Old as JsonObject)?.ContainsKey(name) == true,
            };
        }
    }

    IEnumerable<SchemaValue> Items(JsonArray items, StructuralSchema schema)
    {
        Dictionary<string, JsonNode?> before = [];
        foreach (var item in Schema.ListType == ListType.Map && Old is JsonArray old ? old : [])
            before.TryAdd(JsonValues.Canonical(KeyOf(item)), item);
        foreach (var (i, item) in items.Index())
        {
            var same = before.Count == 0 ? null : before.GetValueOrDefault(JsonValues.Canonical(KeyOf(item)));
            yield return new(item, schema, $"{Path}[{i}]") { Old = same, HasOld = same is not null };
        }
    }
}
