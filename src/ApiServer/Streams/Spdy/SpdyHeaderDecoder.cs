using System.Buffers.Binary;
using System.IO.Compression;
using System.Text;

namespace Orchestrator.ApiServer.Streams.Spdy;

/// <summary>
/// Decodes the header blocks of one connection, which together are one zlib stream with a preset dictionary. .NET
/// can't set a dictionary, so the inflater first gets it as a stored block, which leaves it in the window.
/// </summary>
sealed class SpdyHeaderDecoder : IDisposable
{
    /// <summary>Of one block after inflation.</summary>
    public const int MaxBytes = 16 << 10;

    /// <summary>RFC 1950, 2.2.</summary>
    const byte DeflateMethod = 8,
        HasDictionaryFlag = 0x20;

    /// <summary>The constant of the SPDY/3.1 specification, 2.6.10.1.</summary>
    static readonly byte[] Dictionary = LoadDictionary();

    readonly MemoryStream _compressed = new();
    readonly DeflateStream _inflater;
    readonly byte[] _block = new byte[MaxBytes + 1];
    bool _hasBegun;

    public SpdyHeaderDecoder()
    {
        _inflater = new DeflateStream(_compressed, CompressionMode.Decompress);
        var (length, complement) = (Dictionary.Length, ~Dictionary.Length);
        Inflate([0, (byte)length, (byte)(length >> 8), (byte)complement, (byte)(complement >> 8), .. Dictionary]);
    }

    /// <summary>Names are compared without case.</summary>
    /// <exception cref="InvalidDataException">The block is malformed or too large.</exception>
    public Dictionary<string, string> Decode(ReadOnlySpan<byte> compressed)
    {
        var block = Inflate(_hasBegun ? compressed : WithoutZlibHeader(compressed));
        _hasBegun = true;
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        for (var count = TakeLength(ref block); count > 0; count--)
        {
            if (!headers.TryAdd(TakeText(ref block), TakeText(ref block)))
                throw new InvalidDataException("a header is repeated");
        }

        return block.IsEmpty ? headers : throw new InvalidDataException("a header block has trailing bytes");
    }

    public void Dispose()
    {
        _inflater.Dispose();
        _compressed.Dispose();
    }

    static ReadOnlySpan<byte> WithoutZlibHeader(ReadOnlySpan<byte> data)
    {
        var length = data is [_, var flags, ..] && (flags & HasDictionaryFlag) != 0 ? 6 : 2;
        return data.Length >= length && (data[0] & 0x0f) == DeflateMethod
            ? data[length..]
            : throw new InvalidDataException("a header block has no zlib header");
    }

    ReadOnlySpan<byte> Inflate(ReadOnlySpan<byte> data)
    {
        _compressed.SetLength(0);
        _compressed.Write(data);
        _compressed.Position = 0;
        var length = _inflater.ReadAtLeast(_block, _block.Length, throwOnEndOfStream: false);
        return length <= MaxBytes
            ? _block.AsSpan(0, length)
            : throw new InvalidDataException($"a header block is longer than {MaxBytes} bytes");
    }

    static int TakeLength(ref ReadOnlySpan<byte> block)
    {
        if (!BinaryPrimitives.TryReadUInt32BigEndian(block, out var length) || length > block.Length - sizeof(uint))
            throw new InvalidDataException("a header block is cut off");
        block = block[sizeof(uint)..];
        return (int)length;
    }

    static string TakeText(ref ReadOnlySpan<byte> block)
    {
        var length = TakeLength(ref block);
        var text = Encoding.UTF8.GetString(block[..length]);
        block = block[length..];
        return text;
    }

    static byte[] LoadDictionary()
    {
        using var resource = typeof(SpdyHeaderDecoder).Assembly.GetManifestResourceStream("spdy-dictionary.bin")!; // the project embeds it
        var bytes = new byte[resource.Length];
        resource.ReadExactly(bytes);
        return bytes;
    }
}
