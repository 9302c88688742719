using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Records;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiMachinery.Codec;

/// <summary>
/// Makes the record of a document, for every API: one pass checks the values against the <see cref="FieldTable"/> and
/// adds the stored defaults. What is wrong is left out or replaced by a zero value, so that all errors are found.
/// </summary>
public sealed class RecordReader
{
    /// <summary>Commands and snapshots wrap an object in a few more levels, and JSON readers stop at 64.</summary>
    public const int MaxDepth = 56;

    readonly Utf8JsonWriter _output;
    readonly List<ReadError> _errors = [];
    readonly List<ValuePath> _ignored = [];
    readonly bool _isStored;

    RecordReader(Utf8JsonWriter output, bool isStored) => (_output, _isStored) = (output, isStored);

    public static ReadResult Read(JsonObject document, FieldType type) => Read(document, type, isStored: false);

    /// <summary>For JSON that is merged from stored objects and checked manifests. Undeclared fields are all kept.</summary>
    /// <exception cref="JsonException">The record can't hold it.</exception>
    public static Resource ReadStored(JsonObject document, FieldType type)
    {
        var read = Read(document, type, isStored: true);
        return read.Errors is [var first, ..]
            ? throw new JsonException($"the merged object is invalid at {first.Path?.Name}: {first.Kind}")
            : read.Record;
    }

    static ReadResult Read(JsonObject document, FieldType type, bool isStored)
    {
        using var scratch = new Scratch(default);
        var reader = new RecordReader(scratch.Writer, isStored);
        reader.ReadRecord(document, type, null);
        // Only the generated serializer can construct records under Native AOT.
        var record = (Resource)JsonSerializer.Deserialize(scratch.Written, type.Stored)!; // it is an object
        return new(record, reader._errors, reader._ignored);
    }

    void ReadRecord(JsonObject input, FieldType type, ValuePath? path)
    {
        _output.WriteStartObject();
        List<RecordField>? wrong = null;
        for (var i = 0; i < input.Count; i++)
        {
            var (name, value) = input.GetAt(i);
            if (type.Find(name) is not { } field)
                ReadUndeclared(name, value, type, new(path, name));
            else if (value is not null && !TryRead(value, field.Type, path, name))
                (wrong ??= []).Add(field);
        }

        foreach (var field in type.NeverAbsent)
        {
            if (input[field.Name] is null || wrong?.Contains(field) == true)
                Complete(input, field, path);
        }

        _output.WriteEndObject();
    }

    void Complete(JsonObject input, RecordField field, ValuePath? parent)
    {
        if (field.IsRequired)
        {
            if (input[field.Name] is null)
                _errors.Add(new(ReadErrorKind.Required, new(parent, field.Name), field.Type, null));
            WritePlaceholder(field.Type, parent, field.Name);
        }
        else if (field.IsPositional)
            TryRead(RecordScalars.Zero(field.Type), field.Type, parent, field.Name);
        else if (field.Default is { } value && (field.DefaultUnless is null || input[field.DefaultUnless] is null))
        {
            _output.WritePropertyName(field.Name);
            value.WriteTo(_output);
        }
    }

    /// <summary>Writes the value, after its name if it has one, or else nothing.</summary>
    bool TryRead(JsonNode? node, FieldType type, ValuePath? parent, string? name, int index = 0)
    {
        if (RecordScalars.Fit(node ?? RecordScalars.InPlaceOfNull(type), type) is not { } value)
        {
            _errors.Add(new(ReadErrorKind.WrongValue, new(parent, name, index), type, node));
            return false;
        }

        if (name is not null)
            _output.WritePropertyName(name);
        if (type.Shape == FieldShape.Record)
            ReadRecord(value.AsObject(), type, new(parent, name, index));
        else if (type.Shape == FieldShape.List)
            ReadList(value.AsArray(), type.Element, new(parent, name, index));
        else if (type.Shape == FieldShape.Map)
            ReadMap(value.AsObject(), type.Element, new(parent, name, index));
        else if (type.Shape == FieldShape.Json)
            Copy(value, type);
        else
            value.WriteTo(_output);
        return true;
    }

    void ReadList(JsonArray items, FieldType element, ValuePath path)
    {
        _output.WriteStartArray();
        for (var i = 0; i < items.Count; i++)
        {
            if (!TryRead(items[i], element, path, null, i))
                WritePlaceholder(element, path, null, i); // keeps the indexes of later errors
        }

        _output.WriteEndArray();
    }

    void ReadMap(JsonObject entries, FieldType element, ValuePath path)
    {
        _output.WriteStartObject();
        for (var i = 0; i < entries.Count; i++)
        {
            var (key, value) = entries.GetAt(i);
            TryRead(value, element, path, key);
        }

        _output.WriteEndObject();
    }

    void WritePlaceholder(FieldType type, ValuePath? parent, string? name, int index = 0)
    {
        var known = _errors.Count;
        TryRead(RecordScalars.Zero(type), type, parent, name, index);
        _errors.RemoveRange(known, _errors.Count - known); // the client did not write it
    }

    void ReadUndeclared(string name, JsonNode? value, FieldType record, ValuePath path)
    {
        switch (_isStored ? Undeclared.FreeForm : record.Classify(name, value))
        {
            case Undeclared.Restriction:
                _errors.Add(new(ReadErrorKind.Restriction, path, record, value));
                return;
            case Undeclared.Unknown when !IsInStatus(path.Parent): // another controller may report more of an add-on's kind
                _errors.Add(new(ReadErrorKind.UnknownField, path, record, value));
                return;
            case Undeclared.Ineffective when !IsInStatus(path.Parent) && SetsSomething(value):
                _ignored.Add(path);
                break;
        }

        if (value is null && !_isStored)
            return;
        _output.WritePropertyName(name);
        Copy(value, record);
    }

    static bool IsInStatus(ValuePath? path) => path?.Parent is { } parent ? IsInStatus(parent) : path?.Name == "status";

    static bool SetsSomething(JsonNode? value) =>
        value is not (null or JsonArray { Count: 0 }) && JsonScalars.AsText(value) != "";

    /// <summary>JSON that no record describes. Each number gets one spelling.</summary>
    void Copy(JsonNode? node, FieldType owner)
    {
        if (node is not (null or JsonValue) && _output.CurrentDepth >= MaxDepth)
        {
            if (_errors is not [.., { Kind: ReadErrorKind.TooDeep }])
                _errors.Add(new(ReadErrorKind.TooDeep, null, owner, node));
            node = null;
        }

        switch (node)
        {
            case null:
                _output.WriteNullValue();
                break;
            case JsonObject fields:
                _output.WriteStartObject();
                for (var i = 0; i < fields.Count; i++)
                {
                    var (name, value) = fields.GetAt(i);
                    _output.WritePropertyName(name);
                    Copy(value, owner);
                }

                _output.WriteEndObject();
                break;
            case JsonArray items:
                _output.WriteStartArray();
                for (var i = 0; i < items.Count; i++)
                    Copy(items[i], owner);
                _output.WriteEndArray();
                break;
            case var _ when !_isStored && node.GetValueKind() == JsonValueKind.Number:
                (
                    (JsonNode?)RecordScalars.WholeNumber(node)
                    ?? (JsonNode?)JsonScalars.AsNumber(node)
                    ?? node.ToJsonString()
                ).WriteTo(_output);
                break;
            default:
                node.WriteTo(_output);
                break;
        }
    }
}

/// <param name="Record">With errors, as much as could be read.</param>
/// <param name="Ignored">Upstream's fields that are set and have no effect.</param>
public sealed record ReadResult(Resource Record, IReadOnlyList<ReadError> Errors, IReadOnlyList<ValuePath> Ignored);
