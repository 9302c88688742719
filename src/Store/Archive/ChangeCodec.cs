using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using System.IO.Hashing;
using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Model;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Store.Archive;

/// <summary>
/// The content of an archived change: an XxHash3 seeded with the id, and then, encrypted for a Secret, the lengths of
/// both versions and their JSON. They are compressed together, so that the second costs only its difference.
/// </summary>
static class ChangeCodec
{
    public const int Created = 1,
        Deleted = 2,
        ReplacesImages = 4;

    /// <summary>An id is a revision and a position in it.</summary>
    public const int PositionBits = 20;

    const int HashBytes = 8,
        LengthBytes = 8;

    public static long Revision(this ArchivedChange row) => row.Id >> PositionBits;

    public static long LastIdOf(long revision) =>
        revision >= long.MaxValue >> PositionBits ? long.MaxValue : ((revision + 1) << PositionBits) - 1;

    public static ResourceKey Key(this ArchivedChange row) => new(row.Kind, row.Namespace, row.Name);

    public static bool IsIntact(this ArchivedChange row) =>
        row.Content.Length > HashBytes
        && BinaryPrimitives.ReadUInt64LittleEndian(row.Content.Span)
            == XxHash3.HashToUInt64(row.Content.Span[HashBytes..], row.Id);

    /// <param name="key">Null while the cluster does not encrypt.</param>
    public static void SetContent(this ArchivedChange row, Resource? before, Resource? after, EncryptionKey? key)
    {
        byte[] old = before is null ? [] : ModelJson.Encode(before),
            next = after is null ? [] : ModelJson.Encode(after);
        var length = old.Length + next.Length;
        var buffer = ArrayPool<byte>.Shared.Rent(length + LengthBytes + BrotliEncoder.GetMaxCompressedLength(length));
        old.CopyTo(buffer, 0);
        next.CopyTo(buffer, old.Length);
        var packed = buffer.AsSpan(length);
        BinaryPrimitives.WriteInt32LittleEndian(packed, old.Length);
        BinaryPrimitives.WriteInt32LittleEndian(packed[4..], next.Length);

        // Quality 1 looks back only 128 KiB.
        var quality = length < 128 << 10 ? 1 : 2;
        if (!BrotliEncoder.TryCompress(buffer.AsSpan(0, length), packed[LengthBytes..], out var written, quality, 22))
            throw new InvalidOperationException($"{row.Key()} can't be compressed");
        packed = packed[..(LengthBytes + written)];
        if (row.Kind == Secret.KindName && key is not null)
        {
            packed = key.Encrypt(packed);
            row.KeyId = key.Id;
        }

        var content = new byte[HashBytes + packed.Length];
        BinaryPrimitives.WriteUInt64LittleEndian(content, XxHash3.HashToUInt64(packed, row.Id));
        packed.CopyTo(content.AsSpan(HashBytes));
        row.Content = UnsafeByteOperations.UnsafeWrap(content);
        ArrayPool<byte>.Shared.Return(buffer);
    }

    /// <exception cref="DamagedChangeException">It is not what was written, or its key is lost.</exception>
    public static Change Decode(this ArchivedChange row, KeyFile? keys)
    {
        if (!row.IsIntact())
            throw new DamagedChangeException(row, "fails its checksum");
        var packed = row.Content.Span[HashBytes..];
        if (row.KeyId.Length > 0)
            packed = keys?.Find(row.KeyId)?.Decrypt(packed)
                ?? throw new DamagedChangeException(row, $"needs the missing key {row.KeyId}");
        var split = BinaryPrimitives.ReadInt32LittleEndian(packed);
        var json = new byte[split + BinaryPrimitives.ReadInt32LittleEndian(packed[4..])];
        if (!BrotliDecoder.TryDecompress(packed[LengthBytes..], json, out _))
            throw new DamagedChangeException(row, "can't be decompressed");
        return new(row.Revision(), row.Key(), Version(json.AsSpan(..split)), Version(json.AsSpan(split..)), row.Author);

        Resource? Version(ReadOnlySpan<byte> text) =>
            text.IsEmpty ? null
            : ModelJson.DecodeResource(text) is var version && version.Key == row.Key() ? version
            : throw new DamagedChangeException(row, "is filed under another name");
    }
}

sealed class DamagedChangeException(ArchivedChange row, string reason)
    : IOException($"revision {row.Revision()} {reason}")
{
    public ArchivedChange Row => row;
}
