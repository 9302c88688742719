using System.Text;
using System.Text.Json;

namespace Orchestrator.ApiMachinery.Schemas;

/// <summary>The fields of a struct, indexed for decoding.</summary>
sealed class StructLayout
{
    /// <summary>Upstream's field numbers stay below 100.</summary>
    const int MaxProtobufNumber = 1023;

    /// <summary>Longer than any of upstream's names.</summary>
    const int MaxNameLength = 96;

    readonly Dictionary<string, int> _positions = [];
    readonly Dictionary<long, SchemaField?> _byProtobufPath = [];

    public StructLayout(IReadOnlyDictionary<string, SchemaField> fields)
    {
        Fields = [.. fields.Values];
        IsAlwaysWritten = Array.ConvertAll(Fields, field =>
            !field.OmitZero && (!field.OmitEmpty || (!field.IsPointer && IsGoStruct(field.Schema)))
        );
        foreach (var field in Fields)
        {
            _positions.Add(field.Name, _positions.Count);
            var path = 0L;
            foreach (var number in field.ProtobufPath)
                _byProtobufPath[path = Append(path, number)] = null;
            if (path != 0)
                _byProtobufPath[path] = field;
        }
    }

    public SchemaField[] Fields { get; }

    /// <summary>By position: Go writes the field even if it has no value.</summary>
    public bool[] IsAlwaysWritten { get; }

    public JsonEncodedText[] EncodedNames =>
        field ??= Array.ConvertAll(Fields, each => JsonEncodedText.Encode(each.Name));

    /// <summary>The index in <see cref="Fields"/>, or -1.</summary>
    public int PositionOf(string name) => _positions.TryGetValue(name, out var position) ? position : -1;

    public int PositionOf(ReadOnlySpan<byte> utf8)
    {
        Span<char> name = stackalloc char[MaxNameLength];
        return
            Encoding.UTF8.TryGetChars(utf8, name, out var length)
            && _positions.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name[..length], out var position)
            ? position
            : -1;
    }

    /// <param name="parent">0 in the struct's own message, or the <paramref name="path"/> of an inline struct.</param>
    /// <param name="field">Null if the number is that of an inline struct.</param>
    public bool TryFindProtobufField(long parent, int number, out long path, out SchemaField? field)
    {
        (path, field) = (Append(parent, number), null);
        return number <= MaxProtobufNumber && _byProtobufPath.TryGetValue(path, out field);
    }

    /// <summary>Go's omitempty never applies to these.</summary>
    static bool IsGoStruct(Schema schema) =>
        schema.Type
            is SchemaType.Struct
                or SchemaType.Quantity
                or SchemaType.IntOrString
                or SchemaType.Time
                or SchemaType.MicroTime
        || (schema.Type == SchemaType.Any && schema.Name is not null);

    static long Append(long path, int number) => path * (MaxProtobufNumber + 1) + number;
}
