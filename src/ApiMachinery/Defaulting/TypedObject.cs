using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.Defaulting;

/// <summary>A decoded struct with its schema. Changes keep it as the decoder would return it.</summary>
readonly record struct TypedObject(JsonObject Json, Schema Schema)
{
    public JsonNode? this[string name] => Json[name];

    public bool Has(string name) => Json[name] is not null;

    public string Text(string name) => JsonScalars.AsText(Json[name]) ?? "";

    public TypedObject? Find(string name) =>
        Json[name] is JsonObject child ? new(child, Schema.Fields[name].Schema) : null;

    /// <summary>A struct field, which is created if it is absent.</summary>
    public TypedObject Ensure(string name)
    {
        if (Find(name) is { } child)
            return child;
        var schema = Schema.Fields[name].Schema;
        var created = ObjectDecoder.Decode([], schema);
        Set(name, created);
        return new(created, schema);
    }

    /// <summary>The elements of a list of structs.</summary>
    public IEnumerable<TypedObject> Each(string name)
    {
        var schema = Schema.Fields[name].Schema.Items!; // a list
        return Json[name] is JsonArray items
            ? items.OfType<JsonObject>().Select(item => new TypedObject(item, schema))
            : [];
    }

    /// <summary>Whether the field has Go's zero value, which for a pointer is only nil.</summary>
    public bool IsUnset(string name)
    {
        if (Json[name] is not { } value)
            return true;
        var field = Schema.Fields[name];
        return !field.IsPointer
            && field.Schema.Type switch
            {
                SchemaType.Text => !field.OmitEmpty && JsonScalars.AsText(value) == "",
                SchemaType.Integer32 or SchemaType.Integer64 => !field.OmitEmpty && JsonScalars.AsInteger(value) == 0,
                SchemaType.IntOrString => JsonScalars.AsText(value) == "" || JsonScalars.AsInteger(value) == 0,
                SchemaType.Array => value.AsArray().Count == 0,
                _ => false,
            };
    }

    public TypedObject Default(string name, string value) => IsUnset(name) ? Set(name, value) : this;

    public TypedObject Default(string name, long value) => IsUnset(name) ? Set(name, JsonScalars.Integer(value)) : this;

    public TypedObject Default(string name, bool value) => IsUnset(name) ? Set(name, value) : this;

    /// <summary>Defaults the field to a copy of another value, if there is one.</summary>
    public TypedObject DefaultTo(string name, JsonNode? source) =>
        source is not null && IsUnset(name) ? Set(name, source.DeepClone()) : this;

    public TypedObject Set(string name, JsonNode value)
    {
        if (Json.ContainsKey(name))
        {
            Json[name] = value;
            return this;
        }

        var (position, index) = (Schema.Layout.PositionOf(name), Json.Count);
        while (index > 0 && Schema.Layout.PositionOf(Json.GetAt(index - 1).Key) > position)
            index--;
        Json.Insert(index, name, value);
        return this;
    }

    /// <summary>Adds entries to a map field.</summary>
    /// <param name="overwrite">Whether they replace entries with the same keys.</param>
    public void Merge(string name, IEnumerable<KeyValuePair<string, JsonNode?>>? entries, bool overwrite = false)
    {
        var map = Json[name] as JsonObject;
        var changed = entries?.Where(each =>
            map?[each.Key] is not { } old || (overwrite && !JsonNode.DeepEquals(old, each.Value))
        );
        if (changed?.ToList() is not { Count: > 0 } added)
            return;
        var merged = added.UnionBy(map ?? [], each => each.Key).OrderBy(each => each.Key, StringComparer.Ordinal);
        Set(name, new JsonObject(merged.Select(each => KeyValuePair.Create(each.Key, each.Value?.DeepClone()))));
    }
}
