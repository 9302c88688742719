using System.Threading.Channels;
using DotNext.IO;
using Orchestrator.Store.Raft.Wal;

namespace Orchestrator.Store.Raft;

/// <summary>From the log into the state: what is committed is applied in the background, and a snapshot takes the place of what is before it.</summary>
sealed partial class RaftLog
{
    readonly Channel<bool> _commits = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite, SingleReader = true });
    readonly Lock _committing = new();
    readonly Task _applying;

    // Entries come from the loop here, and snapshots from the network.
    readonly SemaphoreSlim _feeding = new(1, 1);

    TaskCompletionSource _advanced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    long _committed;
    long _applied;
    long _erasedIndex;

    // The latest that another member has called committed. This log may not have it yet.
    volatile LogPosition? _learned;

    public long Committed => Volatile.Read(ref _committed);

    public LogPosition LastCommitted
    {
        get
        {
            while (true)
            {
                var (index, snapshot) = (Committed, _machine.Snapshot);
                if (index <= (snapshot?.Index ?? 0)) return new(snapshot?.Index ?? 0, snapshot?.Term ?? 0);
                if (_entries.Find(index, index) is [var record]) return new(index, record.Term);
                ThrowIfEnded(); // or else a newer snapshot has just replaced the entry
            }
        }
    }

    /// <summary>So far the machine was fed. It may still be loading a snapshot.</summary>
    public long Applied => Volatile.Read(ref _applied);

    /// <summary>The entries up to this index, and the snapshots before it, are no longer on the disk.</summary>
    public long ErasedIndex => Volatile.Read(ref _erasedIndex);

    /// <inheritdoc cref="SegmentedLog.CloseSegmentOf"/>
    public void CloseSegmentOf(long index) => _entries.CloseSegmentOf(index);

    /// <summary>Has the entries up to an index applied, once this member's disk has them: the library counts a leader among the majority without asking.</summary>
    /// <returns>How many were not committed before.</returns>
    public long Commit(long index)
    {
        ThrowIfEnded();
        ArgumentOutOfRangeException.ThrowIfGreaterThan(index, long.Max(Last, Committed));
        if (index <= Committed) return 0;
        OnDisk(() =>
        {
            Failpoints.Reach(Failpoint.Committing);
            if (Flushed < index) _entries.Flush(index);
        });
        var count = CommitFlushed(index);
        _commits.Writer.TryWrite(true);
        OnDisk(() => Failpoints.Reach(Failpoint.Committed));
        return count;
    }

    /// <inheritdoc cref="IStateLog.LearnCommitted"/>
    public void LearnCommitted(LogPosition entry)
    {
        lock (_committing)
        {
            if (entry.Index <= _learned?.Index) return;
            _learned = entry;
        }

        CommitLearned();
    }

    /// <exception cref="LogFailedException">It will never be applied here.</exception>
    public async ValueTask WaitForAppliedAsync(long index, CancellationToken token)
    {
        while (true)
        {
            var advanced = Volatile.Read(ref _advanced).Task; // before the look, so that no step is missed
            if (Applied >= index) return;
            ThrowIfEnded();
            await advanced.WaitAsync(token);
        }
    }

    /// <summary>Takes a leader's snapshot of the entries up to an index.</summary>
    public async ValueTask InstallAsync(IDataTransferObject snapshot, long index, CancellationToken token)
    {
        await _appending.WaitAsync(token);
        await _feeding.WaitAsync(CancellationToken.None);
        try
        {
            ThrowIfEnded();
            var accepted = await _machine.InstallAsync(snapshot, index, token);
            OnDisk(() => _entries.GoOnFrom(accepted.Index, accepted.Term));
            CommitFlushed(accepted.Index);
            Volatile.Write(ref _applied, long.Max(_applied, accepted.Index));
            Advance();
            Compact(accepted.Index);
        }
        finally
        {
            _feeding.Release();
            _appending.Release();
        }
    }

    // One leader has made all entries of a term, so each that precedes a committed one is committed, with all before it.
    void CommitLearned()
    {
        if (_learned is not { } known) return;
        var index = long.Min(known.Index, Flushed);
        if (index > Committed && _entries.Find(index, index)?[0].Term == known.Term) Commit(index);
    }

    long CommitFlushed(long index)
    {
        lock (_committing)
        {
            var count = long.Max(0, index - _committed);
            if (count == 0) return 0;
            OnDisk(() => _entries.NoteCommitted(index));
            Volatile.Write(ref _committed, index);
            return count;
        }
    }

    async Task ApplyAlwaysAsync()
    {
        try
        {
            do
            {
                while (Applied < Committed) await ApplyNextAsync();
            }
            while (await _commits.Reader.WaitToReadAsync() && _commits.Reader.TryRead(out _));
        }
        catch (Exception cause)
        {
            if (!_closed) Fail(cause);
        }
    }

    async ValueTask ApplyNextAsync()
    {
        await _feeding.WaitAsync();
        try
        {
            var index = _applied + 1;
            if (index > Committed) return; // a snapshot came first
            var record = _entries.Find(index, index)![0]; // what is committed stays until a snapshot has it
            using var bytes = Read(record);
            await _machine.ApplyAsync(record, bytes.Memory[LogRecord.HeadBytes..]);
            Volatile.Write(ref _applied, index);
        }
        finally
        {
            _feeding.Release();
        }

        Advance();
    }

    /// <summary>Deletes what a snapshot stands for.</summary>
    void Compact(long index)
    {
        try
        {
            if (index == 0) return;
            var first = _entries.DropBefore(index);
            _machine.DeleteSnapshotsBefore(index);
            Volatile.Write(ref _erasedIndex, long.Min(first - 1, index));
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            Fail(cause);
        }
    }

    /// <summary>Has all who wait look again.</summary>
    void Advance() => Interlocked.Exchange(ref _advanced, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
}
