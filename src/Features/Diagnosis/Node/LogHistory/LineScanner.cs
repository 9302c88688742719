using System.Buffers;
using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Telemetry;

namespace Orchestrator.NodeAgent.Logs.History;

/// <summary>What a search wants of each run. Times are in Unix nanoseconds, and the end is exclusive.</summary>
sealed record LineFilter(long Since, long Until, LinePattern? Pattern)
{
    public bool Overlaps(long first, long last) => last >= Since && first < Until;
}

/// <summary>Turns the blocks of one run into matching lines, and holds those of one block.</summary>
sealed class LineScanner(LineFilter filter)
{
    /// <summary>A longer line is returned in pieces.</summary>
    public const int MaxLineBytes = 256 << 10;

    const int FewLinesBytes = 2 << 10;

    readonly Queue<(long Time, bool IsError, int Length)> _lines = [];

    /// <summary>The start of an unfinished line on stdout, and on stderr.</summary>
    readonly (long Time, ArrayBufferWriter<byte>? Text)[] _parts = new (long, ArrayBufferWriter<byte>?)[2];

    // One buffer, since an object for each line would double the memory of a search.
    byte[] _text = [];
    int _read,
        _written;

    /// <summary>The time of the next line; null if none is held.</summary>
    public long? NextTime => _lines.TryPeek(out var line) ? line.Time : null;

    public bool IsEmpty => _lines.Count == 0 && !HasParts;

    bool HasParts => _parts[0].Text is not null || _parts[1].Text is not null;

    public LogEntry Take()
    {
        var (time, isError, length) = _lines.Dequeue();
        var text = ByteString.CopyFrom(_text, _read, length);
        (_read, _written) = _lines.Count == 0 ? (0, 0) : (_read + length, _written);
        return new()
        {
            Nanoseconds = time,
            Stderr = isError,
            Text = text,
        };
    }

    public void Scan(LogBlock block, ReadOnlySpan<byte> records, BlockBuffers buffers)
    {
        // A match may span the parts of a line, so then no record can be skipped.
        if (!block.HasParts && !HasParts && filter.Pattern?.TryFindCandidates(records, buffers.Candidates) == true)
        {
            foreach (var start in buffers.Candidates)
                ScanFirst(records[start..], buffers.Parser);
            return;
        }

        while (!records.IsEmpty)
            records = records[ScanFirst(records, buffers.Parser)..];
    }

    /// <summary>At the end of the run or of the range, unfinished lines count as they are.</summary>
    public void Finish()
    {
        FinishLine(isError: false);
        FinishLine(isError: true);
    }

    /// <returns>The length of the first record.</returns>
    int ScanFirst(ReadOnlySpan<byte> records, CriParser parser)
    {
        var end = records.IndexOf((byte)'\n') is >= 0 and var newline ? newline : records.Length;
        if (parser.TryParse(records[..end], out var record) && filter.Overlaps(record.Nanoseconds, record.Nanoseconds))
            Add(record);
        return int.Min(end + 1, records.Length);
    }

    void Add(CriRecord record)
    {
        ref var part = ref _parts[record.IsError ? 1 : 0];
        if (record.EndsLine && part.Text is null)
        {
            Hold(record.Nanoseconds, record.IsError, record.Text);
            return;
        }

        // A line has the time of its last part, which keeps the times of a run in order.
        part.Time = record.Nanoseconds;
        (part.Text ??= new()).Write(record.Text);
        if (record.EndsLine || part.Text.WrittenCount >= MaxLineBytes)
            FinishLine(record.IsError);
    }

    void FinishLine(bool isError)
    {
        ref var part = ref _parts[isError ? 1 : 0];
        if (part.Text is { } text)
            Hold(part.Time, isError, text.WrittenSpan);
        part = default;
    }

    void Hold(long time, bool isError, ReadOnlySpan<byte> text)
    {
        if (filter.Pattern?.IsMatch(text) == false)
            return;

        // Few matches need little, and a block's lines fit the next size.
        if (_written + text.Length is var needed && _text.Length < needed)
            Array.Resize(
                ref _text,
                needed <= FewLinesBytes ? FewLinesBytes
                    : needed <= LogBlock.MaxBytes ? LogBlock.MaxBytes
                    : needed + LogBlock.MaxBytes
            );
        text.CopyTo(_text.AsSpan(_written));
        _written += text.Length;
        _lines.Enqueue((time, isError, text.Length));
    }
}
