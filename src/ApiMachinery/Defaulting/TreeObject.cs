using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.Defaulting;

/// <summary>A struct in decoded JSON, which is changed in place.</summary>
public sealed class TreeObject(JsonObject json, Schema schema) : TypedObject(schema)
{
    public JsonObject Json => json;

    public override int Count => json.Count;

    public override JsonNode? this[string name] => json[name];

    public override bool Has(string name) => json[name] is not null;

    public override TypedObject? Find(string name) =>
        json[name] is JsonObject child ? new TreeObject(child, Schema.Fields[name].Schema) : null;

    public override IReadOnlyList<TypedObject> Elements(string name) =>
        json[name] is JsonArray items && Schema.Fields[name].Schema.Items is { } element ? All(items, element) : [];

    public override TypedObject Put(string name, JsonNode value)
    {
        if (json.ContainsKey(name))
        {
            json[name] = value;
            return this;
        }

        var (position, index) = (Schema.Layout.PositionOf(name), json.Count);
        while (index > 0 && Schema.Layout.PositionOf(json.GetAt(index - 1).Key) > position)
            index--;
        json.Insert(index, name, value);
        return this;
    }

    public override void Remove(string name) => json.Remove(name);

    internal static List<TypedObject> All(JsonArray items, Schema element)
    {
        List<TypedObject> all = new(items.Count);
        for (var i = 0; i < items.Count; i++)
            all.Add(new TreeObject(items[i]!.AsObject(), element)); // the decoder leaves no null struct
        return all;
    }

    private protected override void AddTo(string name, TreeObject element, bool isShared) =>
        json[name]?.AsArray().Add(isShared ? element.Json.DeepClone() : element.Json);
}
