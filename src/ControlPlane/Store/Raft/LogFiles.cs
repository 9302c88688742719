using System.Buffers.Binary;
using System.Globalization;
using System.IO.Hashing;

namespace Orchestrator.ControlPlane.Store.Raft;

/// <summary>The files of the library's log, as DotNext.Net.Cluster 6.12.0 writes them: to find an entry, and to end the log before it is opened.</summary>
sealed class LogFiles(string directory, int chunkBytes)
{
    /// <summary>The metadata of entries are in pages, a file each.</summary>
    public const int PageBytes = 4096, EntriesInFile = PageBytes / EntryBytes;

    // The metadata of an entry: term, length, address, flags, and the XxHash3 of the entry's data and of what stands before it.
    const int EntryBytes = 64, LengthAt = 8, AddressAt = 16, HashAt = 32, HashBytes = 8;

    public string Directory { get; } = directory;

    /// <summary>The size of a file of data.</summary>
    public int ChunkBytes => chunkBytes;

    /// <summary>Where the log notes its end.</summary>
    public string Checkpoint { get; } = Path.Combine(directory, "checkpoint");

    /// <summary>See <see cref="TruncationMark"/>.</summary>
    public string Mark { get; } = Path.Combine(directory, "truncated");

    /// <summary>See <see cref="VoteFile"/>.</summary>
    public string Vote { get; } = Path.Combine(directory, "state");

    public static LogFiles Of(StoreOptions options) => new(Path.Combine(options.DataDirectory, "log"), options.LogChunkBytes);

    /// <summary>Takes all entries away, durably; term and vote stay.</summary>
    public void Clear()
    {
        foreach (var part in ((string[])["data", "metadata"]).Select(name => Path.Combine(Directory, name)).Where(System.IO.Directory.Exists))
            System.IO.Directory.Delete(part, recursive: true);
        File.Delete(Checkpoint);
        File.Delete(Mark);
        DirectoryFlush.Flush(Directory);
    }

    /// <summary>Makes what was an entry after this one unreadable, durably. The log may be open, while nothing is appended to it.</summary>
    public void Forget(long after)
    {
        var first = (after + 1) / EntriesInFile;
        var metadata = Path.Combine(Directory, "metadata");
        if (!System.IO.Directory.Exists(metadata)) return;
        foreach (var file in System.IO.Directory.EnumerateFiles(metadata))
        {
            if (!long.TryParse(Path.GetFileName(file), NumberStyles.None, CultureInfo.InvariantCulture, out var page) || page < first) continue;
            var offset = page == first ? (after + 1) % EntriesInFile * EntryBytes : 0;
            var entries = new byte[PageBytes - offset];
            if (Read(file, offset, entries) > 0 && entries.AsSpan().ContainsAnyExcept((byte)0)) DurableFile.Write(file, new byte[entries.Length], offset);
        }
    }

    /// <summary>The last of the entries that follow one and are what was written; that one when there are none.</summary>
    public long LastWhole(long after, long most)
    {
        Pages metadata = new(MetadataOf, EntriesInFile), data = new(DataOf, chunkBytes);
        var hash = new XxHash3();
        var last = after;
        while (last < most && IsWhole(metadata.Part(last + 1, (last + 1) % EntriesInFile * EntryBytes, EntryBytes))) last++;
        return last;

        bool IsWhole(ReadOnlySpan<byte> entry)
        {
            if (entry.IsEmpty) return false;
            var left = BinaryPrimitives.ReadInt64LittleEndian(entry[LengthAt..]);
            var at = BinaryPrimitives.ReadInt64LittleEndian(entry[AddressAt..]);
            if (left < 0 || left > int.MaxValue || at < 0) return false;
            while (left > 0)
            {
                var part = data.Part(at, at % chunkBytes, long.Min(left, chunkBytes - (at % chunkBytes)));
                if (part.IsEmpty) return false;
                hash.Append(part);
                left -= part.Length;
                at += part.Length;
            }

            hash.Append(entry[..HashAt]);
            return entry.Slice(HashAt, HashBytes).SequenceEqual(hash.GetHashAndReset());
        }
    }

    /// <summary>Names a damaged entry. One checksum covers both of its parts, so either may be the one.</summary>
    public string DamageOf(long index)
    {
        var (file, offset) = PlaceOf(index);
        var head = file == MetadataOf(index) ? "" : $", or its head in {MetadataOf(index)} at offset {index % EntriesInFile * EntryBytes} is not";
        return $"entry {index}, in {file} at offset {offset}, is not what was written{head}";
    }

    /// <summary>Where the data of an entry are, or its metadata when those lead nowhere.</summary>
    public (string File, long Offset) PlaceOf(long index)
    {
        var metadata = MetadataOf(index);
        var offset = index % EntriesInFile * EntryBytes;
        var address = new byte[sizeof(long)];
        if (Read(metadata, offset + AddressAt, address) < address.Length) return (metadata, offset);
        var at = BinaryPrimitives.ReadInt64LittleEndian(address);
        return at >= 0 && File.Exists(DataOf(at)) ? (DataOf(at), at % chunkBytes) : (metadata, offset);
    }

    /// <summary>Where the data of the next entry begin: what fits into one file is not parted.</summary>
    public long AddressOf(long length, long after) => chunkBytes - (after % chunkBytes) is var left && left < length && length <= chunkBytes ? after + left : after;

    public string MetadataOf(long index) => PageOf("metadata", index / EntriesInFile);

    public string DataOf(long address) => PageOf("data", address / chunkBytes);

    string PageOf(string kind, long number) => Path.Combine(Directory, kind, number.ToString(CultureInfo.InvariantCulture));

    /// <summary>How many bytes could be read; a file that is not there has none.</summary>
    static int Read(string path, long offset, byte[] bytes)
    {
        if (!File.Exists(path)) return 0;
        using var file = File.OpenHandle(path, share: FileShare.ReadWrite);
        return RandomAccess.Read(file, bytes, offset);
    }

    /// <summary>Files that are gone through in their order, each read once.</summary>
    sealed class Pages(Func<long, string> fileOf, long placesInFile)
    {
        (long Number, byte[] Bytes) _read = (-1, []);

        /// <summary>Empty when the file of that place does not have all of it.</summary>
        public ReadOnlySpan<byte> Part(long place, long offset, long length)
        {
            if (_read.Number != place / placesInFile) _read = (place / placesInFile, File.Exists(fileOf(place)) ? File.ReadAllBytes(fileOf(place)) : []);
            return offset + length <= _read.Bytes.Length ? _read.Bytes.AsSpan((int)offset, (int)length) : [];
        }
    }
}
