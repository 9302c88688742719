using System.Buffers;
using System.Text.Json;

namespace Orchestrator.ApiMachinery.Codec;

/// <summary>A JSON writer and its buffer, which a thread reuses. Nothing of it may be kept after it is disposed.</summary>
public readonly ref struct Scratch : IDisposable
{
    /// <summary>A buffer that a large object has grown is dropped.</summary>
    const int MaxKeptBytes = 32 << 10;

    [ThreadStatic]
    static ArrayBufferWriter<byte>? _free;

    readonly ArrayBufferWriter<byte> _buffer;

    public Scratch(JsonWriterOptions options)
    {
        (_buffer, _free) = (_free ?? new(), null);
        Writer = new(_buffer, options with { SkipValidation = true });
    }

    public Utf8JsonWriter Writer { get; }

    public ReadOnlySpan<byte> Written
    {
        get
        {
            Writer.Flush();
            return _buffer.WrittenSpan;
        }
    }

    public void Dispose()
    {
        Writer.Dispose();
        _buffer.ResetWrittenCount();
        if (_buffer.Capacity <= MaxKeptBytes)
            _free = _buffer;
    }
}
