using System.Collections;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Defaulting;
using Orchestrator.ApiMachinery.Records;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;
using Orchestrator.Model.Values;

namespace Orchestrator.ApiMachinery.Codec;

/// <summary>A record seen as upstream's struct. Its fields are read on first use, and changes never reach the record.</summary>
sealed class RecordView : TypedObject
{
    readonly object _record;
    readonly FieldType _type;
    readonly ObjectDecoder _decoder;

    RecordView(object record, FieldType type, Schema schema, ObjectDecoder decoder)
        : base(schema) => (_record, _type, _decoder) = (record, type, decoder);

    /// <summary>By position: null, a string, a <see cref="TypedObject"/>, a list of those, or decoded JSON.</summary>
    public object?[] Values => field ??= Load();

    public override int Count => Values.Count(each => each is not null);

    public override JsonNode? this[string name] => At(name) is string text ? text : (JsonNode?)At(name);

    /// <summary>A record that has notes of exact values is resolved as a tree.</summary>
    public static TypedObject Of(object? record, FieldType type, Schema schema, ObjectDecoder decoder) =>
        record is null || ExactValues.AreIn(record)
            ? new TreeObject(decoder.DecodeStruct(StoredJson.Of(record, type)?.AsObject(), schema), schema)
            : new RecordView(record, type, schema, decoder);

    /// <summary>Whether the record itself has the field, and not only a default or a derived value.</summary>
    public bool IsStored(string name) =>
        _type.Find(name)?.ValueIn(_record) is not null
        || (_record as Extensible)?.OtherFields?.ContainsKey(name) == true;

    public override bool Has(string name) => At(name) is not null;

    public override TypedObject? Find(string name) => At(name) as TypedObject;

    public override IReadOnlyList<TypedObject> Elements(string name) => At(name) as List<TypedObject> ?? [];

    public override TypedObject Put(string name, JsonNode value)
    {
        At(name) = Wrap(value, Schema.Fields[name].Schema);
        return this;
    }

    public override void Remove(string name) => At(name) = null;

    private protected override void AddTo(string name, TreeObject element, bool isShared) =>
        ((List<TypedObject>)At(name)!).Add(element); // the caller has made the list

    ref object? At(string name) => ref Values[Schema.Layout.PositionOf(name)];

    object?[] Load()
    {
        var layout = Schema.Layout;
        var values = new object?[layout.Fields.Length];
        for (var i = 0; i < _type.Fields.Count; i++)
        {
            if (_type.Fields[i] is { Upstream: { } upstream } field && field.ValueIn(_record) is { } value)
                values[field.Position] = Convert(value, field.Type, upstream);
        }

        if (_record is Extensible { OtherFields: { } others })
        {
            foreach (var (name, json) in others)
            {
                if (layout.PositionOf(name) is >= 0 and var position)
                    values[position] = Decode(JsonScalars.NodeOf(json), layout.Fields[position]);
            }
        }

        for (var i = 0; i < values.Length; i++)
        {
            if (layout.IsAlwaysWritten[i] && layout.Fields[i] is { IsPointer: false } field)
                values[i] ??= Wrap(_decoder.ZeroValue(field.Schema), field.Schema);
        }

        return values;
    }

    object? Convert(object value, FieldType type, SchemaField field)
    {
        switch (field.Schema)
        {
            case { Type: SchemaType.Text } when value is string { Length: > 0 } or Enum:
                return value.ToString();
            case { Type: SchemaType.Integer32 } when value is int number and not 0:
                return JsonScalars.Integer(number);
            case { Type: SchemaType.Integer64 } when value is long number and not 0:
                return JsonScalars.Integer(number);
            case { Type: SchemaType.Map, Items.Type: SchemaType.Text }
                when value is IReadOnlyDictionary<string, string> { Count: > 0 } texts:
                return Sorted(texts, static text => text);
            case { Type: SchemaType.Map, Items.Type: SchemaType.Quantity }
                when value is IReadOnlyDictionary<string, Quantity> { Count: > 0 } amounts:
                return Sorted(amounts, static amount => ExactQuantity.Canonicalize(amount.ToString()));
            case { Items: { } entry } when value is IReadOnlyList<JsonElement> owners && _record is ObjectMeta:
                // Managed fields are stored as they are shown, so they are never taken apart.
                return new List<TypedObject>(owners.Select(each => new TreeObject(JsonObject.Create(each)!, entry))); // an object
            case { Type: SchemaType.Struct } when type.Shape == FieldShape.Record:
                return Of(value, type, field.Schema, _decoder);
            case { Type: SchemaType.Array, Items: { Type: SchemaType.Struct } items }
                when type.Element.Shape == FieldShape.Record:
                List<TypedObject> elements = [];
                foreach (var item in (IEnumerable)value)
                    elements.Add(Of(item, type.Element, items, _decoder));
                return elements;
            default:
                return Decode(StoredJson.Of(value, type), field);
        }
    }

    static JsonObject Sorted<T>(IReadOnlyDictionary<string, T> map, Func<T, string?> textOf)
    {
        var keys = map.Keys.ToArray();
        Array.Sort(keys, StringComparer.Ordinal);
        var json = new JsonObject();
        foreach (var key in keys)
            json.Add(key, textOf(map[key]) ?? "");
        return json;
    }

    object? Decode(JsonNode? json, SchemaField field) => Wrap(_decoder.DecodeField(json, field), field.Schema);

    static object? Wrap(JsonNode? decoded, Schema schema) =>
        decoded switch
        {
            JsonObject fields when schema.Type == SchemaType.Struct => new TreeObject(fields, schema),
            JsonArray items when schema.Items is { Type: SchemaType.Struct } element => TreeObject.All(items, element),
            _ => decoded,
        };
}
