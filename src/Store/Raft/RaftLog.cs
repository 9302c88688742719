using DotNext.Buffers;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using Orchestrator.Store.Raft.Wal;

namespace Orchestrator.Store.Raft;

/// <summary>
/// What Raft asks of a member's log: nothing is acknowledged or committed before the disk has it, and nothing is taken away but entries of another term. A full disk
/// refuses an entry; any other fault of the disk fails the log until it is opened anew. Source: Ongaro, "Consensus: Bridging Theory and Practice", figure 3.1.
/// </summary>
sealed partial class RaftLog : IAsyncDisposable
{
    readonly RaftMachine _machine;
    readonly SegmentedLog _entries;
    readonly Contracts.DiskReserve _reserve;
    readonly TaskCompletionSource<Exception> _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // What this member appends as a leader and what it takes as a follower: the term is looked at and the entry written as one.
    readonly SemaphoreSlim _appending = new(1, 1);

    // A leader's entry is flushed while it is on its way to the others.
    readonly AutoResetEvent _unflushed = new(false);
    readonly Task _flushing;

    volatile bool _closed;

    /// <param name="machine">Has its latest snapshot loaded, and is the log's to dispose.</param>
    /// <exception cref="CorruptLogException">An entry is not what was written.</exception>
    /// <exception cref="CorruptMemberException">Term and vote are not what was written.</exception>
    public RaftLog(StoreOptions options, RaftMachine machine)
    {
        _machine = machine;
        _reserve = new(Path.Combine(options.DataDirectory, "reserve"), options.ReserveBytes, options.MinFreeBytes);
        var directory = LogDirectory.Of(options);
        _applied = machine.Snapshot?.Index ?? 0;
        _entries = directory.Open(options.LogSegmentBytes, (_applied, machine.Snapshot?.Term ?? 0));
        Vote = new VoteFile(directory.Vote, Fail);
        _committed = long.Max(_applied, _entries.NotedCommitted);
        machine.Published = Compact;

        // A crash may have come between a snapshot and its compaction. Not in the background: this sets ErasedIndex.
        Compact(_applied);
        _flushing = Task.Factory.StartNew(FlushAlways, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        _applying = Task.Run(ApplyAlwaysAsync);
    }

    public VoteFile Vote { get; }

    /// <inheritdoc cref="SegmentedLog.Last"/>
    public long Last => _entries.Last;

    /// <inheritdoc cref="SegmentedLog.Flushed"/>
    public long Flushed => _entries.Flushed;

    /// <summary>Completes with the reason when the log takes nothing any more.</summary>
    public Task<Exception> Failed => _failed.Task;

    /// <summary>Whether this is the only member.</summary>
    public Func<bool> IsAlone { get; set; } = () => false;

    /// <returns>Null, or why there is no room even with the reserve.</returns>
    IOException? MakeRoom(int length, bool leading)
    {
        _reserve.Refill();
        while (_entries.MakeRoom(length, leading) is { } full)
        {
            if (!_reserve.Release()) return full;
        }

        return null;
    }

    /// <summary>Appends a leader's own entry, and returns its index before it is flushed.</summary>
    /// <exception cref="StaleTermException">Its term is over.</exception>
    /// <exception cref="DiskFullException">There is no room for it.</exception>
    public async ValueTask<long> LeadAsync<TEntry>(TEntry proposed, CancellationToken token)
        where TEntry : IRaftLogEntry
    {
        using var entry = await MemoryEntry.ReadAsync(proposed, token);
        await _appending.WaitAsync(token);
        try
        {
            // Whoever made the entry read the term before the library looked whether this member leads. If it lost an election in between, the
            // entry's term is over, and the log would go backwards.
            if (entry.Term != Vote.Current.Term) throw new StaleTermException();
            if (OnDisk(() => MakeRoom(entry.Content.Length, leading: true)) is { } full)
                throw new DiskFullException($"The leader's disk has no space for its log ({full.Message}): writes fail until space is freed. Reads still work.");
            Failpoints.Reach(Failpoint.Appending);
            var index = OnDisk(() => _entries.Append(entry));
            _unflushed.Set();
            Failpoints.Reach(Failpoint.Appended);
            return index;
        }
        finally
        {
            _appending.Release();
        }
    }

    /// <summary>Takes a leader's entries, the first of them at that index. When it returns, the library acknowledges them and all before them.</summary>
    /// <exception cref="IOException">The request broke off, or the disk is full. A beginning of it may have been taken.</exception>
    public async ValueTask FollowAsync<TEntry>(ILogEntryProducer<TEntry> entries, long index, CancellationToken token)
        where TEntry : IRaftLogEntry
    {
        await _appending.WaitAsync(token);
        try
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThan(index, Last + 1);
            for (; entries.RemainingCount > 0 && await entries.MoveNextAsync(); index++)
            {
                // A request that comes again, late or because its answer was lost, takes nothing away.
                var term = entries.Current.Term; // always read: it tells the library whether the leader's own entries are among them
                if (index <= Committed || _entries.Find(index, index)?[0].Term == term) continue;
                using var entry = await MemoryEntry.ReadAsync(entries.Current, token);
                Failpoints.Reach(Failpoint.Receiving);
                if (index <= Last) OnDisk(() => _entries.Truncate(index));
                if (OnDisk(() => MakeRoom(entry.Content.Length, leading: false)) is { } full) throw full;
                OnDisk(() => _entries.Append(entry));
            }

            ThrowIfEnded();
            if (Flushed >= Last) return;
            Failpoints.Reach(Failpoint.Flushing);
            OnDisk(() => _entries.Flush()); // also what an earlier request left, or this member wrote while it led
            Failpoints.Reach(Failpoint.Acknowledging);
            CommitLearned();
        }
        finally
        {
            _appending.Release();
        }
    }

    /// <summary>Hands a reader the entries from one index to another, or the snapshot when that has the first of them.</summary>
    public ValueTask<TResult> ReadAsync<TResult>(ILogEntryConsumer<IRaftLogEntry, TResult> reader, long first, long last, CancellationToken token)
    {
        ThrowIfEnded();
        if (first > last) return reader.ReadAsync<StoredEntry, StoredEntry[]>([], null, token);

        // The library lets an only member lead on in its old term. If it had sent a joining one an entry that it then lost, it would make another of that index and term.
        if (Flushed < last && !reader.LogEntryMetadataOnly && IsAlone()) OnDisk(() => _entries.Flush());
        var records = first > (_machine.Snapshot?.Index ?? 0) ? _entries.Find(first, last) : null;
        if (records is not null) return reader.ReadAsync<StoredEntry, StoredEntry[]>(Array.ConvertAll(records, record => new StoredEntry(this, record)), null, token);
        return _machine.Snapshot is { } snapshot && snapshot.Index >= first
            ? new SnapshotAnswer<TResult>(reader, Vote.Current.Term, last).ReadAsync<RaftSnapshot, RaftSnapshot[]>([snapshot], snapshot.Index, token)
            : throw new ArgumentOutOfRangeException(nameof(last), $"The log does not have the entries from {first} to {last}.");
    }

    /// <summary>Head and content of a record, for the caller to dispose.</summary>
    /// <exception cref="IOException">A snapshot or another leader's entry has taken its place meanwhile.</exception>
    public MemoryOwner<byte> Read(LogRecord record) =>
        OnDisk(() => _entries.Read(record)) is { IsEmpty: false } bytes ? bytes : throw new IOException($"Entry {record.Index} is no longer in the log.");

    public async ValueTask DisposeAsync()
    {
        await _appending.WaitAsync();
        _closed = true;
        _appending.Release();
        _unflushed.Set();
        _commits.Writer.TryComplete();
        Advance();
        await Task.WhenAll(_flushing, _applying);
        await _machine.DisposeAsync();
        try
        {
            if (!Failed.IsCompleted) _entries.Settle();
        }
        catch (IOException)
        {
            // Nothing of it was acknowledged, and the end of the log is looked for when it is opened.
        }

        _entries.Dispose();
        Vote.Dispose();
        _unflushed.Dispose();
    }

    void FlushAlways()
    {
        try
        {
            while (_unflushed.WaitOne()) OnDisk(() => _entries.Flush());
        }
        catch (Exception end) when (end is LogFailedException or ObjectDisposedException)
        {
            // Whoever commits next is told the same.
        }
    }

    /// <summary>Work whose failure leaves unknown what the disk has, and so fails the log.</summary>
    T OnDisk<T>(Func<T> work)
    {
        ThrowIfEnded();
        try
        {
            return work();
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            Fail(cause);
            throw new LogFailedException(cause);
        }
    }

    void OnDisk(Action work) => OnDisk(() =>
    {
        work();
        return true;
    });

    void Fail(Exception cause)
    {
        if (_failed.TrySetResult(cause)) Advance();
    }

    void ThrowIfEnded()
    {
        if (Failed.IsCompleted) throw new LogFailedException(Failed.Result);
        ObjectDisposedException.ThrowIf(_closed, this);
    }
}

/// <summary>An entry was made under a term that is over. It is in no log.</summary>
sealed class StaleTermException() : InvalidOperationException("The term of this entry has ended.");
