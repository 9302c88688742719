using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Records;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.Defaulting;

/// <summary>
/// One of upstream's structs, in a request or in a stored record, so that one set of defaults serves both. Changes keep
/// it as the decoder would return it.
/// </summary>
public abstract class TypedObject(Schema schema)
{
    public Schema Schema => schema;

    /// <summary>The number of fields that are present.</summary>
    public abstract int Count { get; }

    /// <summary>Any field but a struct or a list of structs.</summary>
    public abstract JsonNode? this[string name] { get; }

    public abstract bool Has(string name);

    public abstract TypedObject? Find(string name);

    /// <summary>The elements of a list of structs.</summary>
    public abstract IReadOnlyList<TypedObject> Elements(string name);

    /// <param name="value">Decoded.</param>
    public abstract TypedObject Put(string name, JsonNode value);

    public abstract void Remove(string name);

    public string Text(string name) => JsonScalars.AsText(this[name]) ?? "";

    /// <summary>A struct field, which is created if it is absent.</summary>
    public TypedObject Ensure(string name) =>
        Find(name) ?? Put(name, ObjectDecoder.Decode([], Schema.Fields[name].Schema)).Ensure(name);

    /// <summary>Decodes an element and adds it to a list of structs.</summary>
    public void Append(string name, JsonObject element) =>
        Append(name, ObjectDecoder.Decode(element, Schema.Fields[name].Schema.Items!), isShared: false); // a list

    /// <summary>The same for a constant that is decoded and has no defaults.</summary>
    public void AppendShared(string name, JsonObject element) => Append(name, element, isShared: true);

    /// <summary>Whether the field has Go's zero value, which for a pointer is only nil.</summary>
    public bool IsUnset(string name)
    {
        if (!Has(name))
            return true;
        var field = Schema.Fields[name];
        return !field.IsPointer
            && field.Schema.Type switch
            {
                SchemaType.Text => !field.OmitEmpty && Text(name) == "",
                SchemaType.Integer32 or SchemaType.Integer64 => !field.OmitEmpty
                    && JsonScalars.AsInteger(this[name]) == 0,
                SchemaType.IntOrString => JsonScalars.AsText(this[name]) == ""
                    || JsonScalars.AsInteger(this[name]) == 0,
                SchemaType.Array when field.Schema.Items?.Type == SchemaType.Struct => Elements(name).Count == 0,
                SchemaType.Array => this[name] is JsonArray { Count: 0 },
                _ => false,
            };
    }

    /// <summary>Applies the defaults that a record declares, where upstream has the same.</summary>
    /// <param name="names">None for all that it declares.</param>
    public TypedObject DefaultsOf<TRecord>(params ReadOnlySpan<string> names)
    {
        foreach (var field in FieldTable.Of(typeof(TRecord), Schema).NeverAbsent)
        {
            if (field.Default is { } value && (names.IsEmpty || names.Contains(field.Name)) && IsUnset(field.Name))
                Put(field.Name, JsonScalars.NodeOf(value)!); // no default is null
        }

        return this;
    }

    public TypedObject Default(string name, string value) => IsUnset(name) ? Put(name, value) : this;

    public TypedObject Default(string name, long value) => IsUnset(name) ? Put(name, JsonScalars.Integer(value)) : this;

    public TypedObject Default(string name, bool value) => IsUnset(name) ? Put(name, value) : this;

    /// <summary>Defaults the field to a copy of another value, if there is one.</summary>
    public TypedObject DefaultTo(string name, JsonNode? source) =>
        source is not null && IsUnset(name) ? Put(name, source.DeepClone()) : this;

    /// <summary>Adds entries to a map field.</summary>
    /// <param name="overwrite">Whether they replace entries with the same keys.</param>
    public void Merge(string name, IEnumerable<KeyValuePair<string, JsonNode?>>? entries, bool overwrite = false)
    {
        var map = this[name] as JsonObject;
        var changed = entries?.Where(each =>
            map?[each.Key] is not { } old || (overwrite && !JsonNode.DeepEquals(old, each.Value))
        );
        if (changed?.ToList() is not { Count: > 0 } added)
            return;
        var merged = added.UnionBy(map ?? [], each => each.Key).OrderBy(each => each.Key, StringComparer.Ordinal);
        Put(name, new JsonObject(merged.Select(each => KeyValuePair.Create(each.Key, each.Value?.DeepClone()))));
    }

    private protected abstract void AddTo(string name, TreeObject element, bool isShared);

    void Append(string name, JsonObject decoded, bool isShared)
    {
        if (!Has(name))
            Put(name, new JsonArray());
        AddTo(name, new TreeObject(decoded, Schema.Fields[name].Schema.Items!), isShared); // a list
    }
}
