using System.Buffers.Binary;
using System.Text;
using Orchestrator.ApiMachinery.Errors;

namespace Orchestrator.ApiMachinery.Decoding;

enum WireType
{
    Varint = 0,
    Fixed64 = 1,
    LengthDelimited = 2,
    Fixed32 = 5,
}

/// <summary>Iterates over the fields of one protobuf message. Malformed input is a 400.</summary>
ref struct ProtobufReader(ReadOnlySpan<byte> message)
{
    ReadOnlySpan<byte> _rest = message;
    ReadOnlySpan<byte> _bytes;
    long _varint;

    public int Number { get; private set; }

    public WireType WireType { get; private set; }

    public readonly bool IsAtEnd => _rest.IsEmpty;

    public readonly long Integer => WireType == WireType.Varint ? _varint : throw WrongWireType();

    public readonly double Double =>
        WireType == WireType.Fixed64 ? BinaryPrimitives.ReadDoubleLittleEndian(_bytes) : throw WrongWireType();

    public readonly ReadOnlySpan<byte> Bytes => WireType == WireType.LengthDelimited ? _bytes : throw WrongWireType();

    public readonly string Text => Encoding.UTF8.GetString(Bytes);

    public static ApiException Malformed(string why) => ApiException.BadRequest($"invalid protobuf: {why}");

    /// <summary>Reads the next field, with its value.</summary>
    public bool MoveNext()
    {
        if (IsAtEnd)
            return false;
        var tag = ReadVarint();
        if (tag >> 3 is <= 0 or > int.MaxValue)
            throw Malformed("a field number is out of range");
        Number = (int)(tag >> 3);
        ReadValue((WireType)(tag & 7));
        return true;
    }

    /// <summary>Reads a value without a tag, as in a packed list.</summary>
    public void ReadValue(WireType wireType)
    {
        WireType = wireType;
        if (wireType == WireType.Varint)
        {
            _varint = ReadVarint();
            return;
        }

        var length = wireType switch
        {
            WireType.Fixed64 => 8,
            WireType.Fixed32 => 4,
            WireType.LengthDelimited => ReadVarint(),
            _ => throw WrongWireType(),
        };
        if (length < 0 || length > _rest.Length)
            throw Malformed($"field {Number} is truncated");
        _bytes = _rest[..(int)length];
        _rest = _rest[(int)length..];
    }

    long ReadVarint()
    {
        const int MaxBytes = 10;
        var value = 0L;
        for (var i = 0; i < Math.Min(MaxBytes, _rest.Length); i++)
        {
            value |= (_rest[i] & 127L) << (7 * i);
            if (_rest[i] > 127)
                continue;
            _rest = _rest[(i + 1)..];
            return value;
        }

        throw Malformed("a varint is truncated or too long");
    }

    readonly ApiException WrongWireType() => Malformed($"field {Number} has the wrong wire type {(int)WireType}");
}
