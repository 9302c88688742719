using System.Buffers.Binary;
using System.Globalization;
using System.IO.Hashing;
using DotNext.Buffers;
using Orchestrator.Contracts;

namespace Orchestrator.Store.Raft.Wal;

/// <summary>The log of earlier releases, as DotNext.Net.Cluster 6.12.0 writes it: heads in one series of files, contents in another. It is read once, and then retired.</summary>
sealed class PagedLog(string directory)
{
    // A head: term, length, address, flags, and the XxHash3 of the content and of what stands before it.
    const int HeadBytes = 64, LengthAt = 8, AddressAt = 16, FlagsAt = 24, HashAt = 32, Configuration = 2;
    const int HeadsFileBytes = 4096, ContentsFileBytes = 4 << 20;

    // Its checkpoint: a version, the committed index, the last one; then the committed one again, with a checksum.
    const int CommittedAt = 4, LastAt = 12, CheckedAt = 20;

    // Its mark is the last entry that counts while others are written over, or one of these two for "all", of releases with and without checksums.
    const long AllChecked = 0x7A5C_3E96_C3A5_69D2, AllUnchecked = long.MaxValue, MostEntries = 1L << 48;

    /// <summary>In place of the mark. An earlier release takes it for damage and is rebuilt from the others, instead of starting with an empty log.</summary>
    static readonly byte[] Retired = "ORCHWAL1"u8.ToArray();

    readonly string _heads = Path.Combine(directory, "metadata"), _contents = Path.Combine(directory, "data");
    readonly string _checkpoint = Path.Combine(directory, "checkpoint"), _mark = Path.Combine(directory, "truncated");

    /// <summary>Whether it is what the member last wrote to.</summary>
    public bool IsInUse => Directory.Exists(_heads) && !IsRetired;

    public bool HasChecksums => Mark() == AllChecked;

    bool IsRetired => BytesOf(_mark).SequenceEqual(Retired);

    /// <summary>Whether damage in that file is only what an earlier release has made of a retired log. It has changed nothing yet then.</summary>
    public bool Explains(string damaged) => damaged == _mark && IsRetired;

    /// <summary>Appends what it has behind the end of another log, durably.</summary>
    /// <exception cref="CorruptLogException">An entry is not what was written.</exception>
    public void CopyTo(SegmentedLog log)
    {
        var checkpoint = BytesOf(_checkpoint);
        Array.Resize(ref checkpoint, CheckedAt + sizeof(long) + Checksum.Bytes);
        var committed = !HasChecksums ? At(checkpoint, CommittedAt) : Checksum.Ends(checkpoint.AsSpan(CheckedAt)) ? long.Min(At(checkpoint, CommittedAt), At(checkpoint, CheckedAt)) : 0;
        var noted = long.Max(At(checkpoint, LastAt), committed);
        var most = Mark() ?? noted;
        if (most < committed && log.Last < committed) throw DamagedMark();
        while (log.Last < most && EntryAt(log.Last + 1) is { } entry)
        {
            if (log.MakeRoom(entry.Content.Length, leading: false) is { } full) throw full;
            log.Append(entry);
        }

        if (log.Last < long.Min(noted, most)) throw new CorruptLogException(_heads, $"entry {log.Last + 1}, in {_heads} or {_contents}, is corrupt");
        log.Flush();
        log.NoteCommitted(committed);
    }

    /// <summary>From here on no release uses it.</summary>
    public void Retire()
    {
        if (!IsRetired) DurableFile.Replace(_mark, Retired);
        Delete();
    }

    /// <summary>Takes its entries away, durably.</summary>
    public void Delete()
    {
        string[] parts = [.. ((string[])[_heads, _contents]).Where(Directory.Exists)];
        foreach (var part in parts) Directory.Delete(part, recursive: true);
        if (File.Exists(_checkpoint)) File.Delete(_checkpoint);
        if (parts.Length > 0) DirectoryFlush.Flush(directory);
    }

    static byte[] BytesOf(string path) => File.Exists(path) ? File.ReadAllBytes(path) : [];

    static long At(byte[] bytes, int offset) => BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(offset));

    /// <summary>Null when the files do not have all of it.</summary>
    static byte[]? Read(string series, int fileBytes, long address, long length)
    {
        if (address < 0 || length is < 0 or > int.MaxValue / 2) return null;
        var bytes = new byte[length];
        for (var done = 0; done < length;)
        {
            var (number, offset) = long.DivRem(address + done, fileBytes);
            var path = Path.Combine(series, number.ToString(CultureInfo.InvariantCulture));
            if (!File.Exists(path)) return null;
            using var file = File.OpenHandle(path);
            var read = RandomAccess.Read(file, bytes.AsSpan(done, (int)long.Min(length - done, fileBytes - offset)), offset);
            if (read == 0) return null;
            done += read;
        }

        return bytes;
    }

    MemoryEntry? EntryAt(long index)
    {
        if (Read(_heads, HeadsFileBytes, index * HeadBytes, HeadBytes) is not { } head) return null;
        if (Read(_contents, ContentsFileBytes, At(head, AddressAt), At(head, LengthAt)) is not { } content) return null;
        return head.AsSpan(HashAt, Checksum.Bytes).SequenceEqual(XxHash3.Hash([.. content, .. head.AsSpan(0, HashAt)]))
            ? new MemoryEntry(At(head, 0), (head[FlagsAt] & Configuration) != 0, new MemoryOwner<byte>(content))
            : null;
    }

    long? Mark() => !File.Exists(_mark) ? null
        : BinaryPrimitives.TryReadInt64LittleEndian(BytesOf(_mark), out var mark) && mark is AllChecked or AllUnchecked or (>= 0 and < MostEntries) ? mark
        : throw DamagedMark();

    CorruptLogException DamagedMark() => new(_heads, $"its end marker, in {_mark} at offset 0, is corrupt");
}
