namespace Orchestrator.Store.Raft.Wal;

/// <summary>Finds out what a log has when it is opened.</summary>
static class LogRecovery
{
    /// <summary>
    /// Checks every record from the segment that has the snapshot's entry on, finds the end of the log, and ends it there, durably. What was being written when the power
    /// was cut ends it; so would an entry that is damaged behind a checkpoint that the power cut made old, which is half a minute at the most: the two can't be told apart.
    /// </summary>
    /// <param name="segments">All that there are; those that belong to the log stay.</param>
    /// <param name="flushed">So far the log is known to have been whole.</param>
    /// <param name="snapshot">The index of the latest snapshot: entries up to there may be gone.</param>
    /// <exception cref="CorruptLogException">An entry is not what was written, or is gone. Nothing was changed.</exception>
    public static List<LogRecord> Run(string directory, List<Segment> segments, long flushed, long snapshot)
    {
        var from = int.Max(0, segments.FindLastIndex(segment => segment.First <= snapshot));
        var next = long.Min(snapshot + 1, segments.ElementAtOrDefault(from)?.First ?? long.MaxValue);
        List<LogRecord> records = [];
        var to = from;
        for (; to < segments.Count && segments[to].First == next && segments[to].Scan() is { } found; to++)
        {
            records.AddRange(found);
            next += found.Count;
        }

        // A segment is flushed before the next one is made.
        if (next <= long.Max(flushed, segments.Count > 0 ? segments[^1].First - 1 : 0))
        {
            throw to < segments.Count && segments[to].First == next ? segments[to].Damaged(next, offset: 0)
                : to > from ? segments[to - 1].Damaged(next, segments[to - 1].End)
                : new CorruptLogException(directory, $"the segment with entry {next} is missing from {directory}");
        }

        Failpoints.Reach(Failpoint.Recovering);
        foreach (var outside in segments[to..].AsEnumerable().Reverse().Concat(segments[..from])) outside.Delete();
        segments.RemoveRange(to, segments.Count - to);
        segments.RemoveRange(0, from);
        if (segments is [.., var last])
        {
            foreach (var record in records.Where(record => record.Segment == last && record.Index > flushed)) last.Rewrite(record);
            last.EndAt(last.End); // which flushes what a killed process has only written
        }

        Failpoints.Reach(Failpoint.Recovered);
        return records;
    }
}
