using System.Buffers;
using System.Net;
using System.Text;

namespace Orchestrator.Ingress.Forwarding.FastPath;

/// <summary>Writes the head of a request or an answer, until something does not fit or must not be written as it is.</summary>
ref struct HeadWriter(Span<byte> to)
{
    Span<byte> _rest = to;
    readonly int _all = to.Length;

    public bool IsGood { get; private set; } = true;

    public readonly int Length => _all - _rest.Length;

    public void Bytes(scoped ReadOnlySpan<byte> bytes)
    {
        if (!(IsGood &= bytes.TryCopyTo(_rest))) return;
        _rest = _rest[bytes.Length..];
    }

    public void Ascii(string text)
    {
        if (!(IsGood &= System.Text.Ascii.FromUtf16(text, _rest, out var written) == OperationStatus.Done)) return;
        _rest = _rest[written..];
    }

    public void Value(string text)
    {
        if (!(IsGood &= text.Length <= _rest.Length && !text.AsSpan().ContainsAnyExcept(Grammar.ValueCharacters))) return;
        _rest = _rest[Encoding.Latin1.GetBytes(text, _rest)..];
    }

    public void Field(string name, string value)
    {
        IsGood &= name.Length > 0 && !name.AsSpan().ContainsAnyExcept(Grammar.NameCharacters);
        Ascii(name);
        Bytes(": "u8);
        Value(value);
        Bytes("\r\n"u8);
    }

    public void Address(IPAddress address)
    {
        if (!(IsGood &= address.TryFormat(_rest, out var written))) return;
        _rest = _rest[written..];
    }
}
