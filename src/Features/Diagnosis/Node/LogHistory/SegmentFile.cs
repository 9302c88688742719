using System.Buffers.Binary;
using System.IO.Hashing;
using Google.Protobuf;
using Orchestrator.Contracts;
using ZstdSharp;
using ZstdSharp.Unsafe;

namespace Orchestrator.NodeAgent.Logs.History;

/// <summary>
/// Writes and reads a segment. Each block is a zstd frame, and our own data is in skippable frames (RFC 8878, 3.1.2),
/// so <c>zstd -dc</c> prints the log as it was. docs/design/observability.md has the layout.
/// </summary>
sealed class SegmentFile : ILogBlocks
{
    const uint SourceMagic = 0x184D2A51,
        BlockMagic = 0x184D2A52;

    const int FrameHeadBytes = 8,
        ChecksumBytes = 4,
        BlockHeadBytes = 21,
        MaxSourceBytes = 1 << 20;

    /// <summary>Higher levels gain little on blocks of this size, and a flood must cost the node little.</summary>
    const int Level = 1;

    readonly LogFile _file;
    long _offset;
    int _blockBytes;

    SegmentFile(LogFile file)
    {
        _file = file;
        Span<byte> head = stackalloc byte[FrameHeadBytes];
        ReadExactly(head);
        var length = BinaryPrimitives.ReadInt32LittleEndian(head[4..]);
        if (length is < ChecksumBytes or > MaxSourceBytes)
            throw new InvalidDataException("its header is invalid");
        Source = LogSource.Parser.ParseFrom(ReadFrame(SourceMagic, new byte[FrameHeadBytes + length]));
    }

    public LogSource Source { get; }

    /// <summary>Null if it has been evicted.</summary>
    /// <exception cref="InvalidDataException">Its header is damaged.</exception>
    public static SegmentFile? TryOpen(string path)
    {
        if (LogFile.TryOpen(path) is not { } file)
            return null;
        try
        {
            return new(file);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <returns>The times of all its records; null if the log has none.</returns>
    public static LogBlock? Write(Stream output, LogSource source, ILogBlocks log, BlockBuffers buffers)
    {
        using Compressor compressor = new(Level);
        compressor.SetParameter(ZSTD_cParameter.ZSTD_c_checksumFlag, 1);
        WriteFrame(output, SourceMagic, source.ToByteArray());
        Span<byte> head = stackalloc byte[BlockHeadBytes];
        LogBlock? all = null;
        while (log.Next(buffers) is not null)
        {
            var records = log.Read(buffers);
            if (LogBlock.Of(records, buffers.Parser) is not { } block)
                continue;
            var length = compressor.Wrap(records, buffers.Compressed.AsSpan());
            BinaryPrimitives.WriteInt32LittleEndian(head, length);
            BinaryPrimitives.WriteInt64LittleEndian(head[4..], block.First);
            BinaryPrimitives.WriteInt64LittleEndian(head[12..], block.Last);
            head[20] = block.HasParts ? (byte)1 : (byte)0;
            WriteFrame(output, BlockMagic, head);
            output.Write(buffers.Compressed, 0, length);
            all = new(long.Min(block.First, all?.First ?? long.MaxValue), long.Max(block.Last, all?.Last ?? 0), false);
        }

        // An empty block ends it, so that a truncated file is noticed.
        head.Clear();
        WriteFrame(output, BlockMagic, head);
        return all;
    }

    public LogBlock? Next(BlockBuffers buffers)
    {
        _offset += _blockBytes;
        var head = ReadFrame(BlockMagic, stackalloc byte[FrameHeadBytes + BlockHeadBytes + ChecksumBytes]);
        _blockBytes = BinaryPrimitives.ReadInt32LittleEndian(head);
        if (_blockBytes < 0 || _blockBytes > buffers.Compressed.Length)
            throw new InvalidDataException("a block is too long");
        return _blockBytes == 0
            ? null
            : new(
                BinaryPrimitives.ReadInt64LittleEndian(head[4..]),
                BinaryPrimitives.ReadInt64LittleEndian(head[12..]),
                head[20] != 0
            );
    }

    public ReadOnlySpan<byte> Read(BlockBuffers buffers)
    {
        var compressed = buffers.Compressed.AsSpan(0, _blockBytes);
        ReadExactly(compressed);
        try
        {
            return buffers.Plain.AsSpan(0, buffers.Decompressor.Unwrap(compressed, buffers.Plain.AsSpan()));
        }
        catch (ZstdException damaged)
        {
            throw new InvalidDataException(damaged.Message, damaged);
        }
    }

    public void Dispose() => _file.Dispose();

    static void WriteFrame(Stream output, uint magic, ReadOnlySpan<byte> content)
    {
        Span<byte> number = stackalloc byte[FrameHeadBytes];
        BinaryPrimitives.WriteUInt32LittleEndian(number, magic);
        BinaryPrimitives.WriteInt32LittleEndian(number[4..], content.Length + ChecksumBytes);
        output.Write(number);
        output.Write(content);
        BinaryPrimitives.WriteUInt32LittleEndian(number, XxHash32.HashToUInt32(content));
        output.Write(number[..ChecksumBytes]);
    }

    ReadOnlySpan<byte> ReadFrame(uint magic, Span<byte> frame)
    {
        ReadExactly(frame);
        _offset += frame.Length;
        var content = frame[FrameHeadBytes..^ChecksumBytes];
        return
            BinaryPrimitives.ReadUInt32LittleEndian(frame) == magic
            && BinaryPrimitives.ReadUInt32LittleEndian(frame[^ChecksumBytes..]) == XxHash32.HashToUInt32(content)
            ? content
            : throw new InvalidDataException("a checksum does not match");
    }

    void ReadExactly(Span<byte> buffer)
    {
        if (_file.Read(buffer, _offset) < buffer.Length)
            throw new InvalidDataException("it is truncated");
    }
}
