using System.IO.Hashing;

namespace Orchestrator.NodeAgent.Logs.History;

/// <summary>One file that a shim or containerd wrote, up to the length that it had when it was opened.</summary>
sealed class LiveLog : ILogBlocks
{
    const int HeadBytes = 256;

    readonly LogFile _file;
    readonly long _length;
    long _offset;
    int _blockBytes;

    LiveLog(LogFile file, ulong fingerprint, long first) =>
        (_file, _length, Fingerprint, First) = (file, file.Length, fingerprint, first);

    /// <summary>
    /// The hash of its first record, which starts with a time. Unlike a name or an inode, it is the same after any
    /// rotation, reboot or copy, and is never reused.
    /// </summary>
    public ulong Fingerprint { get; }

    /// <summary>The time of that record in Unix nanoseconds; 0 if it is torn.</summary>
    public long First { get; }

    /// <summary>The files of one run that have a record, oldest first. The caller disposes of them.</summary>
    /// <param name="stream">Tells apart the runs of all containers.</param>
    public static List<LiveLog> Open(string path, ulong stream, CriParser parser)
    {
        using RotatedFiles rotated = new(path);
        rotated.OpenNewer();
        List<LiveLog> logs = [];
        Span<byte> head = stackalloc byte[HeadBytes];
        foreach (var file in rotated.OldestFirst)
        {
            var read = head[..file.Read(head, 0)];
            var end = read.IndexOf((byte)'\n');
            if (end < 0 && read.Length < HeadBytes)
                continue;
            var first = end < 0 ? read : read[..end];
            var time = parser.TryParse(first, out var record) ? record.Nanoseconds : 0;
            logs.Add(new(file, XxHash3.HashToUInt64(first, (long)stream), time));
        }

        rotated.Release(logs.Select(each => each._file));
        return logs;
    }

    /// <summary>Where the next block starts.</summary>
    public long Offset
    {
        get => _offset + _blockBytes;
        set => (_offset, _blockBytes) = (value, 0);
    }

    public LogBlock? Next(BlockBuffers buffers)
    {
        while (Offset < _length)
        {
            (_offset, _blockBytes) = (Offset, 0);
            var read = buffers.Plain.AsSpan(0, (int)long.Min(LogBlock.MaxBytes, _length - _offset));
            read = read[.._file.Read(read, _offset)];
            _blockBytes = read.LastIndexOf((byte)'\n') + 1;
            if (_blockBytes == 0 && read.Length < LogBlock.MaxBytes)
                return null; // the last record is still being written
            if (_blockBytes == 0)
                _blockBytes = read.Length; // no record is that long; a power cut leaves such runs of zeros
            else if (Estimate(read[..(_blockBytes - 1)], buffers.Parser) is { } block)
                return block;
        }

        return null;
    }

    public ReadOnlySpan<byte> Read(BlockBuffers buffers) => buffers.Plain.AsSpan(0, _blockBytes);

    public void Dispose() => _file.Dispose();

    // From the outer records alone, so that blocks outside a search's range cost little.
    static LogBlock? Estimate(ReadOnlySpan<byte> records, CriParser parser) =>
        parser.TryParse(records.IndexOf((byte)'\n') is >= 0 and var end ? records[..end] : records, out var first)
        && parser.TryParse(records[(records.LastIndexOf((byte)'\n') + 1)..], out var last)
        && first.Nanoseconds <= last.Nanoseconds
            ? new(
                first.Nanoseconds,
                last.Nanoseconds,
                records.IndexOf("out P"u8) >= 0 || records.IndexOf("err P"u8) >= 0
            )
            : LogBlock.Of(records, parser);
}
