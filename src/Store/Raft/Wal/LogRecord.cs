using System.Buffers.Binary;
using System.IO.Hashing;

namespace Orchestrator.Store.Raft.Wal;

/// <summary>
/// An entry where it lies in a segment: a head of checksum, term, length and kind, and then its content. The checksum (XxHash3) is seeded with the index, so that
/// a record is whole in its own place only.
/// </summary>
/// <param name="Offset">Of its head, in bytes.</param>
/// <param name="Length">Of its content, in bytes.</param>
readonly record struct LogRecord(Segment Segment, long Offset, long Index, long Term, int Length, bool IsConfiguration)
{
    public const int HeadBytes = 24;

    const int TermAt = 8, LengthAt = 16, KindAt = 20;

    /// <summary>Where the next one begins.</summary>
    public long End => Offset + HeadBytes + Length;

    /// <summary>What a head says, which nothing has checked yet.</summary>
    public static LogRecord Parse(ReadOnlySpan<byte> head, Segment segment, long offset, long index) =>
        new(segment, offset, index, BinaryPrimitives.ReadInt64LittleEndian(head[TermAt..]), BinaryPrimitives.ReadInt32LittleEndian(head[LengthAt..]), head[KindAt] != 0);

    /// <summary>Whether head and content are what was written for this index.</summary>
    public bool IsWhole(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt64LittleEndian(bytes) == XxHash3.HashToUInt64(bytes[TermAt..], Index);

    /// <param name="bytes">As long as head and content together.</param>
    public void Format(ReadOnlySpan<byte> content, Span<byte> bytes)
    {
        BinaryPrimitives.WriteInt64LittleEndian(bytes[TermAt..], Term);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[LengthAt..], Length);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[KindAt..], IsConfiguration ? 1 : 0);
        content.CopyTo(bytes[HeadBytes..]);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, XxHash3.HashToUInt64(bytes[TermAt..], Index));
    }
}
