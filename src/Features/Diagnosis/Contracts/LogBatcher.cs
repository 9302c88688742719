namespace Orchestrator.Contracts.Telemetry;

/// <summary>Packs ordered lines into batches, or holds back the last ones for a tail. Nodes and servers use it.</summary>
/// <param name="tail">0 for all lines.</param>
public sealed class LogBatcher(int tail, int batchBytes = LogBatcher.DefaultBatchBytes)
{
    public const int MaxTail = 10_000;

    /// <summary>A server holds three batches of each node while it merges.</summary>
    const int DefaultBatchBytes = 32 << 10;

    const int MaxTailBytes = 8 << 20,
        EntryBytes = 20;

    readonly Queue<(LogSource Source, LogEntry Entry)> _tail = [];
    readonly Dictionary<LogSource, int> _indexes = new(ReferenceEqualityComparer.Instance);
    LogBatch _batch = new();
    long _bytes,
        _tailBytes;
    bool _wasCut;

    public bool IsFull => _bytes >= batchBytes;

    /// <param name="entry">It is kept, and its source index is overwritten.</param>
    public void Add(LogSource source, LogEntry entry)
    {
        if (tail == 0)
        {
            Append(source, entry);
            return;
        }

        _tail.Enqueue((source, entry));
        _tailBytes += entry.Text.Length;
        _wasCut |= _tailBytes > MaxTailBytes;
        while (_tail.Count > tail || _tailBytes > MaxTailBytes)
            _tailBytes -= _tail.Dequeue().Entry.Text.Length;
    }

    public void Add(LogGap gap)
    {
        _batch.Gaps.Add(gap);
        _bytes += gap.CalculateSize();
    }

    public LogBatch Take()
    {
        var taken = _batch;
        (_batch, _bytes) = (new(), 0);
        _indexes.Clear();
        return taken;
    }

    /// <summary>The remaining batches, after the last line was added.</summary>
    /// <exception cref="InvalidDataException">The tail is too large to hold.</exception>
    public IEnumerable<LogBatch> Finish()
    {
        if (_wasCut && _tail.Count < tail)
            throw new InvalidDataException($"the last {tail} lines exceed {MaxTailBytes >> 20} MiB; ask for fewer");
        foreach (var (source, entry) in _tail)
        {
            Append(source, entry);
            if (IsFull)
                yield return Take();
        }

        if (_bytes > 0)
            yield return Take();
    }

    void Append(LogSource source, LogEntry entry)
    {
        if (!_indexes.TryGetValue(source, out var index))
        {
            _indexes[source] = index = _batch.Sources.Count;
            _batch.Sources.Add(source);
            _bytes += source.CalculateSize();
        }

        entry.Source = index;
        _batch.Entries.Add(entry);
        _bytes += entry.Text.Length + EntryBytes;
    }
}
