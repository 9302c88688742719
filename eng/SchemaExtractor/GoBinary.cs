using System.Buffers.Binary;
using System.Text;

namespace Orchestrator.SchemaExtractor;

/// <summary>The values of Go's <c>reflect.Kind</c> that API types use.</summary>
enum GoKind
{
    Bool = 1,
    Int32 = 5,
    Int64 = 6,
    Uint8 = 8,
    Float64 = 14,
    Map = 21,
    Pointer = 22,
    Slice = 23,
    String = 24,
    Struct = 25,
}

/// <param name="Type">The address of the field's type descriptor.</param>
sealed record GoField(string Name, string Tag, bool IsEmbedded, long Type)
{
    /// <summary>The comma-separated parts of one key of the struct tag.</summary>
    public string[] TagParts(string key)
    {
        var start = Tag.IndexOf($"{key}:\"", StringComparison.Ordinal);
        return start < 0 ? [] : Tag[(start + key.Length + 2)..].Split('"')[0].Split(',');
    }
}

/// <summary>Reads the runtime type descriptors (package <c>internal/abi</c>) of a 64-bit little-endian Go ELF binary.</summary>
sealed class GoBinary
{
    // Offsets within a type descriptor.
    const int Flags = 20;
    const int Kind = 23;
    const int NameOffset = 40;
    const int Element = 48;
    const int MapValue = 56;
    const int FieldsPointer = 56;
    const int FieldCount = 64;
    const int StructPackageOffset = 80;
    const int NamedStructSize = 96;

    const int FieldSize = 24;
    const int NamedFlag = 4;

    readonly byte[] _file;
    readonly List<(long Address, long Offset, long Size)> _segments = [];
    readonly long _typesStart;
    readonly Dictionary<string, long> _structs = [];

    public GoBinary(byte[] file)
    {
        _file = file;
        for (var i = 0; i < BitConverter.ToUInt16(file, 56); i++)
        {
            var header = (int)BitConverter.ToInt64(file, 32) + i * BitConverter.ToUInt16(file, 54);
            if (BitConverter.ToInt32(file, header) == 1) // PT_LOAD
                _segments.Add((Word(header + 16), Word(header + 8), Word(header + 32)));
        }

        (_typesStart, var typesEnd) = FindTypeData();
        // The fields of a named struct directly follow its descriptor, which identifies one.
        for (var type = _typesStart; type + NamedStructSize < typesEnd; type += 8)
        {
            var isStruct = KindOf(type) == GoKind.Struct && (At(type)[Flags] & NamedFlag) != 0;
            if (isStruct && Pointer(type + FieldsPointer) == type + NamedStructSize)
                _structs[NameOf(type)] = type;
        }

        long Word(int offset) => BitConverter.ToInt64(file, offset);
    }

    /// <summary>The address of a struct type that has fields, by its OpenAPI name.</summary>
    public long FindStruct(string name) => _structs[name];

    public GoKind KindOf(long type) => (GoKind)(At(type)[Kind] & 31);

    public long ElementOf(long type) => Pointer(type + (KindOf(type) == GoKind.Map ? MapValue : Element));

    /// <summary>The OpenAPI name of a struct: <c>k8s.io/api/core/v1.Pod</c> is <c>io.k8s.api.core.v1.Pod</c>.</summary>
    public string NameOf(long type)
    {
        var package = NameAt(type + StructPackageOffset).Split('/');
        var name = NameAt(type + NameOffset).Split('.')[^1];
        return string.Join('.', [.. package[0].Split('.').Reverse(), .. package[1..], name]);
    }

    public IEnumerable<GoField> FieldsOf(long type)
    {
        for (var i = 0; i < Pointer(type + FieldCount); i++)
        {
            var field = Pointer(type + FieldsPointer) + i * FieldSize;
            var encoded = At(Pointer(field));
            var (hasTag, isEmbedded) = ((encoded[0] & 2) != 0, (encoded[0] & 8) != 0);
            encoded = encoded[1..];
            var name = ReadText(ref encoded);
            yield return new(name, hasTag ? ReadText(ref encoded) : "", isEmbedded, Pointer(field + 8));
        }
    }

    /// <summary>The runtime's <c>moduledata</c> starts with a pointer to the function table and bounds the type data.</summary>
    (long Start, long End) FindTypeData()
    {
        const int TypesInModuleData = 296;
        var table = AddressOf(_file.AsSpan().IndexOf((ReadOnlySpan<byte>)[0xf1, 0xff, 0xff, 0xff, 0, 0, 1, 8]));
        var moduleData = AddressOf(_file.AsSpan().LastIndexOf(BitConverter.GetBytes(table)));
        return (Pointer(moduleData + TypesInModuleData), Pointer(moduleData + TypesInModuleData + 8));
    }

    string NameAt(long offsetAddress)
    {
        var encoded = At(_typesStart + BinaryPrimitives.ReadInt32LittleEndian(At(offsetAddress)))[1..];
        return ReadText(ref encoded);
    }

    static string ReadText(ref ReadOnlySpan<byte> encoded)
    {
        var (length, start) = (0, 0);
        do length |= (encoded[start] & 127) << (7 * start);
        while (encoded[start++] > 127);
        var text = Encoding.UTF8.GetString(encoded.Slice(start, length));
        encoded = encoded[(start + length)..];
        return text;
    }

    long Pointer(long address) => BinaryPrimitives.ReadInt64LittleEndian(At(address));

    ReadOnlySpan<byte> At(long address)
    {
        foreach (var (start, offset, size) in _segments)
            if (address >= start && address < start + size)
                return _file.AsSpan((int)(address - start + offset));
        throw new InvalidDataException(
            $"address {address:x} is not in the file: the layout of Go's type data has changed"
        );
    }

    long AddressOf(int offset)
    {
        var segment = _segments.First(each => offset >= each.Offset && offset < each.Offset + each.Size);
        return offset - segment.Offset + segment.Address;
    }
}
