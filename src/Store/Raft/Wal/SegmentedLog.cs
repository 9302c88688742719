using DotNext.Buffers;
using Orchestrator.Contracts;

namespace Orchestrator.Store.Raft.Wal;

/// <summary>
/// The entries of a member on its disk: records with checksums, one behind the other, so that an entry costs one write and one flush. In memory is only where they lie.
/// One caller at a time changes its end; anybody may read, flush or drop its beginning meanwhile. After an <see cref="IOException"/> it is to be opened anew.
/// </summary>
sealed class SegmentedLog : IDisposable
{
    readonly string _directory;
    readonly LogRoom _room;
    readonly Checkpoint _checkpoint;
    readonly List<Segment> _segments;
    readonly List<LogRecord> _records;

    // Taken in this order. The last is for the two lists, and held by who reads a record: what is still in them is neither erased nor closed.
    readonly Lock _deleting = new(), _flushing = new(), _access = new();

    long _last;
    long _flushed;
    long _closedThrough;
    long _lastConfiguration;

    /// <param name="snapshot">The latest one, which the log is made to go on from.</param>
    /// <exception cref="CorruptLogException">An entry is not what was written.</exception>
    public SegmentedLog(string directory, int segmentBytes, (long Index, long Term) snapshot)
    {
        (_directory, _room) = (directory, new LogRoom(segmentBytes));
        _segments = Segment.OpenAll(directory);
        _checkpoint = new Checkpoint(directory);
        try
        {
            _records = LogRecovery.Run(directory, _segments, _checkpoint.Flushed, snapshot.Index);
            _lastConfiguration = _records.Where(record => record.IsConfiguration).Select(record => record.Index).LastOrDefault();
            _flushed = _last = _segments is [var first, ..] ? first.First + _records.Count - 1 : 0;
            GoOnFrom(snapshot.Index, snapshot.Term);
            _checkpoint.Note(flushed: _last);
            _checkpoint.Flush();
            DirectoryFlush.Flush(directory);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The index of the last entry; the snapshot's when none is behind that.</summary>
    public long Last => Volatile.Read(ref _last);

    /// <summary>So far the disk has it.</summary>
    public long Flushed => Volatile.Read(ref _flushed);

    /// <summary>What was last noted by <see cref="NoteCommitted"/>, or after a power cut something earlier.</summary>
    public long NotedCommitted => _checkpoint.Committed;

    Segment Tail
    {
        get
        {
            lock (_access) return _segments[^1];
        }
    }

    /// <summary>The records from one index to another; null when not all of them are there.</summary>
    public LogRecord[]? Find(long first, long last)
    {
        lock (_access)
        {
            var from = _records.Count - 1 - (_last - first);
            if (from < 0 || last > _last) return null;
            var found = new LogRecord[last - first + 1];
            _records.CopyTo((int)from, found, 0, found.Length);
            return found;
        }
    }

    /// <summary>Head and content, for the caller to dispose; empty when the log does not have that record any more.</summary>
    /// <exception cref="CorruptLogException">It is not what was written.</exception>
    public MemoryOwner<byte> Read(LogRecord record)
    {
        lock (_access)
        {
            if (Find(record.Index, record.Index)?[0] != record) return default;
            var bytes = record.Segment.Read(record);
            return bytes.IsEmpty ? throw record.Segment.Damaged(record.Index, record.Offset) : bytes;
        }
    }

    /// <summary>Appends nothing more to the segment that has this committed entry, so that a later snapshot lets it be deleted.</summary>
    public void CloseSegmentOf(long index) => Volatile.Write(ref _closedThrough, index);

    /// <summary>Makes room for one more entry, in a new segment when it is time for one.</summary>
    /// <returns>Null, or why there is none. The log is as it was then.</returns>
    public IOException? MakeRoom(int length, bool leading)
    {
        var tail = Tail;
        if (!_room.IsUsedUp(tail) && tail.First > Volatile.Read(ref _closedThrough)) return _room.Make(tail, length, leading);
        lock (_flushing)
        {
            Flush();
            try
            {
                var next = _room.Begin(_directory, _last + 1, length);
                lock (_access) _segments.Add(next);
            }
            catch (IOException full) when (DiskCalls.IsFull(full))
            {
                return _room.Make(tail, length, leading); // it just gets longer than others
            }
        }

        tail.Trim();
        return null;
    }

    /// <summary>Writes an entry behind the last, and does not wait for the disk.</summary>
    public long Append(MemoryEntry entry)
    {
        var record = Tail.Append(_last + 1, entry);
        lock (_access)
        {
            _records.Add(record);
            if (record.IsConfiguration) Volatile.Write(ref _lastConfiguration, record.Index);
            Volatile.Write(ref _last, record.Index);
        }

        return record.Index;
    }

    /// <summary>Returns when the disk has all that was appended before.</summary>
    public void Flush(long upTo = long.MaxValue)
    {
        lock (_flushing)
        {
            var last = Last;
            if (_flushed >= long.Min(last, upTo)) return;
            Tail.Flush();
            _checkpoint.Note(flushed: last);
            Volatile.Write(ref _flushed, last);
        }
    }

    /// <summary>
    /// Waits for the disk only for a change of the members: a server that learns of its removal stops voting, so a leader
    /// of two that forgot the commit in a power cut would never have a quorum again.
    /// </summary>
    public void NoteCommitted(long index)
    {
        var isDurable = Volatile.Read(ref _lastConfiguration) > _checkpoint.Committed;
        _checkpoint.Note(committed: index);
        if (isDurable) _checkpoint.Flush();
    }

    /// <summary>Takes an entry and all behind it away, durably. A crash meanwhile leaves a beginning of them.</summary>
    public void Truncate(long index)
    {
        lock (_flushing)
        {
            var first = Find(index, index)![0]; // the caller has found that it differs
            Failpoints.Reach(Failpoint.Truncating);
            Shorten(last: index - 1, keep: first.Segment);
            first.Segment.EndAt(first.Offset);
            Failpoints.Reach(Failpoint.Truncated);
        }
    }

    /// <summary>Makes the log one that goes on behind a snapshot: as it is when it has that very entry, and else empty. Source: Ongaro, figure 5.3.</summary>
    public void GoOnFrom(long index, long term)
    {
        lock (_deleting)
        lock (_flushing)
        {
            if (_segments is [var first, ..] && (first.First == index + 1 || Find(index, index)?[0].Term == term))
            {
                Flush();
                return;
            }

            var kept = _segments.FirstOrDefault();
            Shorten(last: 0, kept);
            var next = kept?.Recycle(index + 1) ?? _room.Begin(_directory, index + 1, length: 0);
            lock (_access)
            {
                _segments.Clear();
                _segments.Add(next);
                // Last and Flushed are read without a lock, and Flushed must never be seen ahead.
                Volatile.Write(ref _flushed, long.Min(_flushed, index));
                Volatile.Write(ref _last, index);
                Volatile.Write(ref _flushed, index);
            }
        }
    }

    /// <summary>Deletes the segments that end before a snapshot's entry. That one stays, to tell whether what follows it belongs to the snapshot.</summary>
    /// <returns>The index at which the log now begins.</returns>
    public long DropBefore(long index)
    {
        lock (_deleting)
        {
            List<Segment> dropped;
            lock (_access)
            {
                dropped = _segments[..int.Max(0, _segments.FindLastIndex(segment => segment.First <= index))];
                if (dropped.Count == 0) return _segments[0].First;
                _segments.RemoveRange(0, dropped.Count);
                _records.RemoveRange(0, (int)(_segments[0].First - dropped[0].First));
            }

            foreach (var segment in dropped) segment.Delete();
            lock (_access) return _segments[0].First;
        }
    }

    /// <summary>For a clean end: whatever is not whole after it is known to be damaged.</summary>
    public void Settle()
    {
        Flush();
        _checkpoint.Flush();
    }

    public void Dispose()
    {
        foreach (var segment in _segments) segment.Dispose();
        _checkpoint.Dispose();
    }

    /// <summary>Forgets the records behind an index, and deletes the segments behind one, the last first.</summary>
    void Shorten(long last, Segment? keep)
    {
        _checkpoint.Note(flushed: long.Min(_flushed, last));
        _checkpoint.Flush(); // first: entries that it speaks of and that are gone would be damage
        Failpoints.Reach(Failpoint.TruncationMarked);
        List<Segment> behind;
        lock (_access)
        {
            var cut = (int)long.Min(_last - last, _records.Count);
            _records.RemoveRange(_records.Count - cut, cut);
            Volatile.Write(ref _flushed, long.Min(_flushed, _last - cut));
            Volatile.Write(ref _last, _last - cut);
            behind = _segments.FindAll(segment => segment.First > keep?.First);
            _segments.RemoveRange(_segments.Count - behind.Count, behind.Count);
        }

        for (var i = behind.Count - 1; i >= 0; i--) behind[i].Delete();
    }
}
