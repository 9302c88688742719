using System.Buffers;
using System.Globalization;
using DotNext.Buffers;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts;

namespace Orchestrator.Store.Raft.Wal;

/// <summary>One file of the log, named by the index of its first entry: the format's name with a checksum, records, and then nothing but zeros.</summary>
sealed class Segment : IDisposable
{
    const string Prefix = "segment-";
    const int BlockBytes = 64 * 1024;

    static readonly byte[] Head = Checksum.Behind("ORCHWAL1"u8);
    static readonly byte[] Zeros = new byte[BlockBytes];

    readonly SafeFileHandle _file;
    long _allocated;
    bool _flushFailed;

    Segment(string path, long first, FileMode mode)
    {
        (Path, First) = (path, first);
        _file = File.OpenHandle(path, mode, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        _allocated = RandomAccess.GetLength(_file);
    }

    public string Path { get; }

    public long First { get; }

    /// <summary>Where the next record goes, in bytes.</summary>
    public long End { get; private set; } = Head.Length;

    string Parent => System.IO.Path.GetDirectoryName(Path)!; // it lies in the log's directory

    /// <summary>Those of a directory, in their order.</summary>
    public static List<Segment> OpenAll(string directory) =>
    [
        .. Directory.EnumerateFiles(directory, Prefix + "*").Order(StringComparer.Ordinal)
            .Select(path => new Segment(path, long.Parse(System.IO.Path.GetFileName(path).AsSpan(Prefix.Length), CultureInfo.InvariantCulture), FileMode.Open)),
    ];

    /// <summary>Makes an empty one, durably. It has its name only when it has its room.</summary>
    /// <param name="room">Bytes that are set aside for records.</param>
    /// <param name="fill">See <see cref="Reserve"/>.</param>
    /// <exception cref="IOException">The disk is full or broken.</exception>
    public static Segment Create(string directory, long first, long room, bool fill)
    {
        var fresh = System.IO.Path.Combine(directory, "next");
        try
        {
            using var made = new Segment(fresh, first, FileMode.Create);
            made.Reserve(room, fill);
            RandomAccess.Write(made._file, Head, 0);
            made.Flush();
            return made.NamedFor(first);
        }
        finally
        {
            File.Delete(fresh);
        }
    }

    /// <summary>Empties it, and makes it the segment of another first entry, durably. Unlike a new one, it is sure to have room.</summary>
    public Segment Recycle(long first)
    {
        using (this)
        {
            EndAt(Head.Length);
            return NamedFor(first);
        }
    }

    /// <summary>Finds its records, up to the first that is not whole, and with them its <see cref="End"/>. Null when it does not begin as a segment does.</summary>
    /// <exception cref="NotSupportedException">A newer release has written it.</exception>
    public List<LogRecord>? Scan()
    {
        var head = new byte[Head.Length];
        RandomAccess.Read(_file, head, 0);
        if (!Checksum.Ends(head)) return null;
        if (!head.SequenceEqual(Head)) throw new NotSupportedException($"{Path} is in the format of a newer release: upgrade this server.");
        List<LogRecord> records = [];
        head = new byte[LogRecord.HeadBytes];
        while (RandomAccess.Read(_file, head, End) == head.Length)
        {
            var record = LogRecord.Parse(head, this, End, First + records.Count);
            if (record.Length is < 0 or > int.MaxValue / 2 || record.End > _allocated) break;
            using var bytes = Read(record);
            if (bytes.IsEmpty) break;
            records.Add(record);
            End = record.End;
        }

        return records;
    }

    /// <summary>Head and content, for the caller to dispose; empty when they are not what was written.</summary>
    public MemoryOwner<byte> Read(LogRecord record)
    {
        var bytes = new MemoryOwner<byte>(ArrayPool<byte>.Shared, LogRecord.HeadBytes + record.Length);
        if (RandomAccess.Read(_file, bytes.Span, record.Offset) != bytes.Length || !record.IsWhole(bytes.Span)) bytes.Dispose();
        return bytes;
    }

    /// <summary>Writes a record, and does not wait for the disk.</summary>
    public LogRecord Append(long index, MemoryEntry entry)
    {
        var record = new LogRecord(this, End, index, entry.Term, entry.Content.Length, entry.IsConfiguration);
        using var bytes = new MemoryOwner<byte>(ArrayPool<byte>.Shared, LogRecord.HeadBytes + record.Length);
        record.Format(entry.Content.Span, bytes.Span);
        RandomAccess.Write(_file, bytes.Span, End);
        End = record.End;
        return record;
    }

    /// <summary>Has the next flush write a record once more. One whose flush has failed is still read from the kernel's cache, and would never be written again.</summary>
    public void Rewrite(LogRecord record)
    {
        using var bytes = Read(record);
        RandomAccess.Write(_file, bytes.Span, record.Offset);
    }

    /// <summary>Whether so many bytes behind its end are set aside.</summary>
    public bool HasRoom(long bytes) => End + bytes <= _allocated;

    /// <summary>Has so many bytes behind its end set aside.</summary>
    /// <param name="fill">Zeros are written there too: a block that is written for the first time has a flush wait for the file system's own records as well.</param>
    /// <exception cref="IOException">The disk is full or broken.</exception>
    public void Reserve(long bytes, bool fill)
    {
        if (HasRoom(bytes)) return;
        DiskCalls.Allocate(_file, Path, _allocated, End + bytes - _allocated); // not what it has: a tmpfs that refuses takes back all that was asked for
        for (var at = _allocated; fill && at < End + bytes; at += BlockBytes) RandomAccess.Write(_file, Zeros.AsSpan(0, (int)long.Min(BlockBytes, End + bytes - at)), at);
        _allocated = End + bytes;
    }

    /// <summary>Gives back what was set aside and is not used.</summary>
    public void Trim() => RandomAccess.SetLength(_file, _allocated = End);

    /// <exception cref="IOException">This flush or an earlier one has failed: the kernel drops those pages, and would let the next one succeed without them.</exception>
    public void Flush()
    {
        if (_flushFailed) throw new IOException($"An earlier flush of {Path} has failed.");
        _flushFailed = true;
        DiskCalls.FlushData(_file, Path);
        _flushFailed = false;
    }

    /// <summary>Ends it there, durably. What was behind is erased, so that no later record can lead up to it; the room stays.</summary>
    public void EndAt(long offset)
    {
        End = offset;
        var block = new byte[BlockBytes];
        for (int read; (read = RandomAccess.Read(_file, block, offset)) > 0; offset += read)
        {
            if (block.AsSpan(0, read).ContainsAnyExcept((byte)0)) RandomAccess.Write(_file, Zeros.AsSpan(0, read), offset);
        }

        Failpoints.Reach(Failpoint.Erased);
        Flush();
    }

    /// <summary>Takes it off the disk, durably: segments go in an order that leaves no gap.</summary>
    public void Delete()
    {
        Dispose();
        File.Delete(Path);
        DirectoryFlush.Flush(Parent);
    }

    public CorruptLogException Damaged(long index, long offset) => new(Path, $"entry {index}, in {Path} at offset {offset}, is corrupt");

    public void Dispose() => _file.Dispose();

    Segment NamedFor(long first)
    {
        var path = System.IO.Path.Combine(Parent, string.Create(CultureInfo.InvariantCulture, $"{Prefix}{first:D20}"));
        var isRenamed = false;
        try
        {
            DurableFile.Rename(Path, path, onRenamed: () =>
            {
                isRenamed = true;
                Failpoints.Reach(Failpoint.SegmentNamed);
            });
            return new Segment(path, first, FileMode.Open);
        }
        catch (IOException full) when (isRenamed && DiskCalls.IsFull(full))
        {
            throw new IOException(full.Message, full); // no longer a mere lack of room: with this name there, the segment before must not go on
        }
    }
}
