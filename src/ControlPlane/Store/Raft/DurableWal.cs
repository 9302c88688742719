using DotNext.IO.Log;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace Orchestrator.ControlPlane.Store.Raft;

/// <summary>
/// The library's write-ahead log with what it lacks. A follower flushes entries before it acknowledges them, keeps what it has when a request comes a
/// second time, and is left as it was by one that breaks off midway; a leader can't append under a term that is over, and goes on behind a snapshot that
/// a member has; and a full disk is not the end of it. Pinned to 6.12.0; the crash
/// schedule and the tests of each of these guard it. Source: Ongaro, "Consensus: Bridging Theory and Practice", figure 3.1.
/// </summary>
class DurableWal : WriteAheadLog, IPersistentState
{
    /// <summary>So much of a request is held in memory before it is written, at the least one entry.</summary>
    const int BatchBytes = 4 * 1024 * 1024;

    readonly LogFiles _files;
    readonly LogReserve _reserve;
    readonly TruncationMark _truncation;
    readonly LaggingCheckpoint _checkpoint;
    readonly VoteFile _vote;
    readonly SnapshotJump _jump;

    // What this member appends as a leader and what it takes as a follower: the term is looked at and the entry written as one.
    readonly SemaphoreSlim _appending = new(1, 1);

    // The library's flush signal holds one waiter only; a flush here and a commit there must not wait on it at once.
    readonly SemaphoreSlim _flushing = new(1, 1);

    long _followerFlushes;

    // Something of a leader's is written and not known to be flushed. It may be acknowledged later by a request that brings nothing.
    volatile bool _unflushed;

    public DurableWal(Options options, IStateMachine machine)
        : this(new SnapshotJump(machine), Recovered(options, machine))
    {
    }

    DurableWal(SnapshotJump jump, Options options)
        : base(options, jump)
    {
        _jump = jump;
        jump.Log = this;
        _files = FilesOf(options);
        _reserve = new LogReserve(this, _files);
        _truncation = new TruncationMark(_files);
        _checkpoint = new LaggingCheckpoint(this, _files.Checkpoint);
        _vote = new VoteFile(_files.Vote);
    }

    /// <summary>How often entries of a leader were flushed before they were acknowledged.</summary>
    public long FollowerFlushes => Interlocked.Read(ref _followerFlushes);

    /// <inheritdoc cref="VoteFile.Failed"/>
    public Task<IOException> VoteFailed => _vote.Failed;

    long IPersistentState.Term => _vote.Current.Term;

    bool IPersistentState.IsVotedFor(in ClusterMemberId id) => (_vote.Current.For ?? id) == id;

    async ValueTask<long> IPersistentState.IncrementTermAsync(ClusterMemberId member, CancellationToken token) =>
        (await _vote.ChangeAsync(vote => new Vote(vote.Term + 1, member), token)).Term;

    async ValueTask IPersistentState.UpdateTermAsync(long term, bool resetLastVote, CancellationToken token) =>
        await _vote.ChangeAsync(vote => new Vote(term, resetLastVote ? null : vote.For), token);

    async ValueTask IPersistentState.UpdateVotedForAsync(ClusterMemberId member, CancellationToken token) =>
        await _vote.ChangeAsync(vote => vote with { For = member }, token);

    /// <summary>A follower's append. When it returns, the library acknowledges the entries to the leader.</summary>
    async ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(
        ILogEntryProducer<TEntry> entries, long startIndex, bool skipCommitted, CancellationToken token)
    {
        // The library writes over whatever stands at an index, and forgets what came after. A request that comes again, late or because its answer was
        // lost, would take acknowledged entries away: only one that differs does, and what is committed never does.
        var index = startIndex;
        var differs = false;
        while (!differs && entries.RemainingCount > 0 && await entries.MoveNextAsync())
        {
            var term = entries.Current.Term; // always read: it tells the library whether the leader's own entries are among them
            differs = !(skipCommitted && index <= LastCommittedEntryIndex) && !await ContainsAsync(index, term, token);
            if (!differs) index++;
        }

        // From the network into memory first: if it broke off while the library writes, the log would be cut off and not known to be.
        while (differs)
        {
            var batch = new List<ReceivedEntry>();
            try
            {
                for (var bytes = 0; differs && bytes < BatchBytes; differs = await entries.MoveNextAsync())
                {
                    batch.Add(await ReceivedEntry.ReadAsync(entries.Current, token));
                    bytes += batch[^1].Content.Length;
                }

                Failpoints.Reach(Failpoint.Receiving);
                await WriteAsync(batch, index);
                index += batch.Count;
            }
            finally
            {
                foreach (var entry in batch) entry.Dispose();
            }
        }

        if (!_unflushed) return;
        await _appending.WaitAsync(token);
        try
        {
            await SettleAsync(token);
        }
        finally
        {
            _appending.Release();
        }
    }

    /// <summary>A leader's append.</summary>
    async ValueTask<long> IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(TEntry entry, CancellationToken token)
    {
        await _appending.WaitAsync(token);
        try
        {
            // Whoever made the entry read the term before the library looked whether this member leads. If it lost an election in between, the
            // entry's term is over, and the log would go backwards.
            if (entry.Term != _vote.Current.Term) throw new StaleTermException();
            if (_unflushed) await SettleAsync(token); // a mark that the follower left would take what the leader adds off the log
            ReserveAsLeader(entry.Length ?? 0);
            Failpoints.Reach(Failpoint.Appending);
            var index = await AppendAsync(entry, token);
            Failpoints.Reach(Failpoint.Appended);
            return index;
        }
        finally
        {
            _appending.Release();
        }
    }

    /// <summary>A leader's snapshot. It waits for what is being applied, so as not to overtake it (<see cref="SnapshotJump"/>).</summary>
    async ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(TEntry entry, long startIndex, CancellationToken token)
    {
        _jump.KeepApplied();
        await WaitForApplyAsync(LastCommittedEntryIndex, token);
        await AppendAsync(entry, startIndex, token);
    }

    /// <summary>What a leader sends.</summary>
    ValueTask<TResult> IAuditTrail<IRaftLogEntry>.ReadAsync<TResult>(
        ILogEntryConsumer<IRaftLogEntry, TResult> reader, long startIndex, long endIndex, CancellationToken token) =>
        WaitingRounds.PassedOver is TResult passedOver && WaitingRounds.AnyFor(reader)
            ? ValueTask.FromResult(passedOver)
            : ReadAsync(new SnapshotAnswer<TResult>(reader, _vote.Current.Term, endIndex), startIndex, endIndex, token);

    async ValueTask<long> IAuditTrail.CommitAsync(long endIndex, CancellationToken token)
    {
        await _flushing.WaitAsync(token);
        try
        {
            Failpoints.Reach(Failpoint.Committing);
            if (endIndex > LastCommittedEntryIndex && endIndex <= LastEntryIndex) _checkpoint.Commit(endIndex);
            _jump.KeepApplied();
            var count = await CommitAsync(endIndex, token);
            Failpoints.Reach(Failpoint.Committed);
            return count;
        }
        finally
        {
            _flushing.Release();
        }
    }

    protected override async ValueTask DisposeAsyncCore()
    {
        await base.DisposeAsyncCore();
        try
        {
            DurableFile.Flush(_files.Checkpoint); // for a release that believes it
        }
        catch (IOException)
        {
            // The end of the log is looked for when it is opened.
        }

        _vote.Dispose();
        _flushing.Dispose();
        _appending.Dispose();
    }

    static LogFiles FilesOf(Options options) => new(options.Location, options.ChunkSize);

    static Options Recovered(Options options, IStateMachine machine)
    {
        LogRecovery.Run(FilesOf(options), machine.Snapshot?.Index ?? 0);
        return options;
    }

    void ReserveAsLeader(long length)
    {
        try
        {
            _reserve.Make(LastEntryIndex + 1, [length], leading: true);
        }
        catch (IOException cause)
        {
            throw new DiskFullException($"The leader's disk has no room for its log ({cause.Message}): nothing is written until there is room. Reads go on.");
        }
    }

    async ValueTask<bool> ContainsAsync(long index, long term, CancellationToken token)
    {
        if (index > LastEntryIndex) return false;
        using var entry = await ReadAsync(index, index, token);
        return entry[0].Term == term;
    }

    async Task WriteAsync(List<ReceivedEntry> batch, long index)
    {
        await _appending.WaitAsync();
        try
        {
            _reserve.Make(index, [.. batch.Select(entry => entry.Content.Length)], leading: false);
            _unflushed = true;
            var truncates = index <= LastEntryIndex;
            if (truncates)
            {
                Failpoints.Reach(Failpoint.Truncating);
                _truncation.Set(index - 1);
            }

            await AppendAsync(new LogEntryProducer<ReceivedEntry>(batch), index, skipCommitted: false, CancellationToken.None);
            if (truncates) Failpoints.Reach(Failpoint.Truncated);
        }
        finally
        {
            _appending.Release();
        }
    }

    /// <summary>Flushes what is there of a leader's, so that it can be acknowledged. For who holds the turn to append.</summary>
    async Task SettleAsync(CancellationToken token)
    {
        Failpoints.Reach(Failpoint.Flushing);
        await _flushing.WaitAsync(token);
        try
        {
            await FlushAsync(token);
        }
        finally
        {
            _flushing.Release();
        }

        Failpoints.Reach(Failpoint.Acknowledging);
        _truncation.Clear(LastEntryIndex);
        _unflushed = false;
        Interlocked.Increment(ref _followerFlushes);
    }
}

/// <summary>An entry was made under a term that is over. It is in no log.</summary>
sealed class StaleTermException() : InvalidOperationException("The term of this entry is over.");
