using System.Buffers;
using System.Net;
using DotNext.Net.Cluster.Consensus.Raft;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using LibraryNotLeader = DotNext.Net.Cluster.Consensus.Raft.NotLeaderException;

namespace Orchestrator.Store.Raft;

/// <summary>
/// The replicated log over DotNext's Raft: one member, in this process. All that knows the library is in this folder.
/// </summary>
public sealed partial class RaftStateLog : IStateLog
{
    /// <summary>The released prefix of SourceContext in JSON logs, which users filter by.</summary>
    const string LogCategory = "Orchestrator.ControlPlane.Store.Raft.";

    /// <summary>An election has this share of its shortest timeout for its votes, and the rest to begin and to end.</summary>
    const double SlowVoteShare = 0.75;

    /// <summary>How long the transfer of a whole snapshot may take, whose parts have a time of their own: 10 GB at 40 MB/s.</summary>
    static readonly TimeSpan TransferTimeout = TimeSpan.FromMinutes(4);

    readonly StoreOptions _options;
    readonly DataDirectoryLock _lock;
    readonly MemberFile _memberFile;
    readonly RaftMachine _machine;
    readonly Proposals _proposals;
    readonly RaftLog _log;
    readonly RaftTransport _transport;
    readonly RaftCluster _cluster;
    readonly CancellationTokenSource _closing = new();
    readonly CancellationTokenSource _broken = new();
    readonly TaskCompletionSource<Exception> _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    TaskCompletionSource _leaderChanged = NewSignal();

    // The term that this member was last elected in. When it is called off, the library raises its term first and stops leading a little later: an
    // entry made then must not bear the term of somebody else's election.
    long _ledTerm = -1;

    Task _watching = Task.CompletedTask;
    int _disposed;

    RaftStateLog(StoreOptions options, IReplicatedState state, DataDirectoryLock held, SnapshotDirectory snapshots,
        Action<Exception> broken, ILoggerFactory logs)
    {
        _options = options;
        _lock = held;
        _proposals = new Proposals();
        _startedAlone = MemberFile.Read(MembersPath(options)).SetEquals([Self]); // before the replay may write the file
        _memberFile = new MemberFile(MembersPath(options));
        _machine = new RaftMachine(state, snapshots, _proposals, _memberFile, options, broken, logs.CreateLogger(LogCategory + nameof(RaftMachine)));
        _machine.Restore(); // before the log is opened: it reads the snapshot's index and replays from there
        _log = new RaftLog(options, _machine);
        _campaign = new(options.ElectionTimeoutLower, options.ElectionTimeoutUpper - options.ElectionTimeoutLower, options.VoteTimeout, TimeProvider.System, Random.Shared.NextDouble);
        _transport = new RaftTransport(this, new MessageTimeouts(options.VoteTimeout, options.ElectionTimeoutLower * SlowVoteShare, options.RequestTimeout, options.SnapshotTimeout), options.Timing, options.Tls, options.BindAddress);
        _cluster = new RaftCluster(Configuration(options, _transport, _memberFile, _startedAlone, logs)) { AuditTrail = PersistentState.Of(_log) };
        _log.IsAlone = () => IsSoleMember;
        _cluster.MemberAdded += (_, added) =>
        {
            if (!Self.Equals(added.Member.EndPoint)) _growing.TrySetResult();
        };
        _cluster.LeaderChanged += (_, leader) =>
        {
            if (leader is { IsRemote: false }) Interlocked.Exchange(ref _ledTerm, Term);
            if (leader is not null) _campaign.End();
            NoteLeader((IPEndPoint?)leader?.EndPoint);
            Interlocked.Exchange(ref _leaderChanged, NewSignal()).SetResult();
        };
    }

    /// <inheritdoc/>
    public IPEndPoint Self => _options.RaftEndpoint;

    /// <inheritdoc/>
    public IReadOnlyList<IPEndPoint> Members =>
        [.. _cluster.Members.Select(member => (IPEndPoint)member.EndPoint).OrderBy(each => each.ToString(), StringComparer.Ordinal)];

    /// <inheritdoc/>
    public bool IsSoleMember => _cluster.Members is { Count: 1 } members && !members.First().IsRemote;

    /// <inheritdoc/>
    public TimeSpan RoundTrip => _transport.RoundTrip(_cluster.Members.Select(member => member.EndPoint));

    /// <inheritdoc/>
    public IPEndPoint? Leader => (IPEndPoint?)_cluster.Leader?.EndPoint;

    /// <inheritdoc/>
    public long Term => _log.Vote.Current.Term;

    /// <inheritdoc/>
    public long AppliedIndex => _machine.AppliedIndex;

    /// <inheritdoc/>
    public LogPosition Committed => _log.LastCommitted;

    /// <inheritdoc/>
    public Task<Exception> Failed => _failed.Task;

    internal RaftLog Entries => _log;

    internal long SnapshotIndex => _machine.Snapshot?.Index ?? 0;

    /// <summary>
    /// Opens this member on its data directory, replays its log and joins the others. A new directory starts with the
    /// members of the options; later the log says who they are.
    /// </summary>
    /// <exception cref="DataDirectoryInUseException">Another process works in the data directory.</exception>
    /// <exception cref="NotAMemberException">The data directory belongs to a cluster that this endpoint is no member of.</exception>
    /// <exception cref="CorruptDataException">The latest snapshot is damaged, or the log is.</exception>
    /// <exception cref="CorruptMemberException">Its vote or its list of members is damaged.</exception>
    public static Task<RaftStateLog> OpenAsync(
        StoreOptions options, IReplicatedState state, ILoggerFactory logs, CancellationToken token) =>
        OpenAsync(options, state, logs, EndProcess, token);

    internal static async Task<RaftStateLog> OpenAsync(
        StoreOptions options, IReplicatedState state, ILoggerFactory logs, Action<Exception> broken, CancellationToken token)
    {
        LibraryProbe.Run(logs.CreateLogger(LogCategory + nameof(RaftStateLog)));
        var held = DataDirectoryLock.Take(options.DataDirectory);
        RaftStateLog log;
        try
        {
            if (DamagedData.Of(options) is { } damage) throw damage;
            await FirstMembers.EnsureAsync(options, token);
            MemberFile.AddChecksum(MembersPath(options));
            var snapshots = new SnapshotDirectory(SnapshotsPath(options));
            log = new RaftStateLog(options, state, held, snapshots, broken, logs);
        }
        catch
        {
            held.Dispose();
            throw;
        }

        try
        {
            await log.WaitForAppliedAsync(log._log.Committed, token); // first: it may change who the members are
            await log._cluster.StartAsync(token);
            log._watching = log.WatchForFailureAsync();
            log._heartbeats = log.SendHeartbeatsAsync(log._closing.Token);
            log._pings = log.PingAsync(log._closing.Token);
            return log;
        }
        catch (Exception failure)
        {
            await log.DisposeAsync();
            if (failure.InnerException is Contracts.Security.MissingKeyException missing) throw missing;
            throw;
        }
    }

    /// <inheritdoc/>
    public async Task<IPEndPoint> WaitForLeaderAsync(CancellationToken token) =>
        (IPEndPoint)(await _cluster.WaitForLeaderAsync(System.Threading.Timeout.InfiniteTimeSpan, token)).EndPoint;

    /// <inheritdoc/>
    public async Task WaitForOtherLeaderAsync(IPEndPoint leader, CancellationToken token)
    {
        while (true)
        {
            var changed = Volatile.Read(ref _leaderChanged).Task; // before the look, so that no change is missed
            if (!leader.Equals(Leader)) return;
            await changed.WaitAsync(token);
        }
    }

    /// <inheritdoc/>
    public async Task<Leadership> WaitForLeadershipAsync(CancellationToken token)
    {
        while (true)
        {
            var lost = await _cluster.WaitForLeadershipAsync(token);
            var term = Interlocked.Read(ref _ledTerm);
            await _machine.Loaded().WaitAsync(token);
            if (!lost.IsCancellationRequested)
            {
                // A leader whose log failed goes on believing in itself until another one calls.
                // The library cancels inside its transition, which must not wait for the leader's loops to unwind.
                var ended = new CancellationTokenSource();
                CancellationTokenSource.CreateLinkedTokenSource(lost, _broken.Token).Token.Register(() => _ = ended.CancelAsync());
                return new Leadership(term, ended.Token);
            }

            // The library has not yet noticed what we have.
            await Task.Yield();
        }
    }

    /// <inheritdoc/>
    public async Task<object?> ProposeAsync(ReadOnlyMemory<byte> entry, object? meaning, long? term, CancellationToken token)
    {
        ThrowIfFailed();
        var led = Interlocked.Read(ref _ledTerm);
        if (term is { } only && only != led) throw new NotLeaderException(Leader);
        var (number, applied) = _proposals.Add(meaning);
        using var rented = MemoryPool<byte>.Shared.Rent(Proposals.HeadBytes + entry.Length); // the log copies it when it appends
        var framed = rented.Memory[..(Proposals.HeadBytes + entry.Length)];
        _proposals.WriteHead(framed.Span, number);
        entry.CopyTo(framed[Proposals.HeadBytes..]);
        try
        {
            await _cluster.ReplicateAsync(new BinaryLogEntry { Content = framed, Term = led }, token);
            return applied.IsCompletedSuccessfully
                ? applied.Result
                : throw new OutcomeUnknownException("another leader's entry replaced it, or a snapshot included it.");
        }
        catch (Exception) when (applied.IsCompletedSuccessfully)
        {
            return applied.Result; // applied here after all, so it is committed
        }
        catch (StaleTermException cause)
        {
            throw new NotLeaderException(Leader, cause);
        }
        catch (LibraryNotLeader cause) when (cause.InnerException is null)
        {
            throw new NotLeaderException(Leader, cause); // refused before it was appended
        }
        catch (LogFailedException cause)
        {
            throw new OutcomeUnknownException("the log failed.", cause);
        }
        catch (Exception cause) when (cause is LibraryNotLeader or OperationCanceledException or ObjectDisposedException)
        {
            throw new OutcomeUnknownException(
                cause is OperationCanceledException ? "no quorum responded in time." : "leadership was lost.", cause);
        }
        finally
        {
            _proposals.Forget(number);
        }
    }

    /// <inheritdoc/>
    public async Task<long> ReadIndexAsync(CancellationToken token)
    {
        ThrowIfFailed();
        var lost = _cluster.LeadershipToken;
        if (lost.IsCancellationRequested)
        {
            throw new NotLeaderException(Leader);
        }

        try
        {
            await _cluster.ApplyReadBarrierAsync(ReadBarrierType.Strong, token);
            Failpoints.Reach(Failpoint.ReadConfirmed);
        }
        catch (Exception cause) when (cause is LibraryNotLeader or QuorumUnreachableException or DotNext.Net.Cluster.MemberUnavailableException or ObjectDisposedException)
        {
            throw new NotLeaderException(Leader, cause);
        }

        // On losing the leadership midway the library goes on as a follower, whose barrier confirms nothing.
        return lost.IsCancellationRequested ? throw new NotLeaderException(Leader) : _log.Committed;
    }

    /// <inheritdoc/>
    public void LearnCommitted(LogPosition entry) => _log.LearnCommitted(entry);

    /// <inheritdoc/>
    public void WantSnapshot() => _machine.WantSnapshot();

    /// <inheritdoc/>
    public SnapshotOnDisk? OpenSnapshot() => _machine.OpenSnapshot();

    /// <inheritdoc/>
    public async Task WaitForAppliedAsync(long index, CancellationToken token)
    {
        await _log.WaitForAppliedAsync(index, token);
        await _machine.Loaded().WaitAsync(token);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
        {
            return;
        }

        await _closing.CancelAsync();
        await _cluster.StopAsync(CancellationToken.None);
        await _cluster.DisposeAsync();
        await Task.WhenAll(_watching, _heartbeats, _pings, _succeeding).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _log.DisposeAsync();
        _memberFile.Dispose();
        _closing.Dispose();
        _broken.Dispose();
        _lock.Dispose();
    }

    static RaftCluster.CustomTransportConfiguration Configuration(StoreOptions options, RaftTransport transport, MemberFile members, bool isAlone, ILoggerFactory logs)
    {
        return new RaftCluster.CustomTransportConfiguration(options.RaftEndpoint, transport, transport)
        {
            ConfigurationStorage = members,
            ColdStart = false, // the member file names everyone from the start, even for one member alone
            LowerElectionTimeout = (int)options.ElectionTimeoutLower.TotalMilliseconds,
            UpperElectionTimeout = (int)options.ElectionTimeoutLower.TotalMilliseconds, // Campaign adds the random part
            HeartbeatThreshold = isAlone ? SoleHeartbeatShare : HeartbeatShare(options),
            MaxReplicationLag = WaitingRounds.Most,
            RequestTimeout = TransferTimeout, // the transport breaks off long before what is not a snapshot
            ConnectTimeout = options.VoteTimeout,
            LoggerFactory = logs,
        };
    }

    static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal static string SnapshotsPath(StoreOptions options) => Path.Combine(options.DataDirectory, "snapshots");

    internal static string MembersPath(StoreOptions options) => Path.Combine(options.DataDirectory, "members");

    static void EndProcess(Exception bug) => Environment.FailFast(bug.Message, bug);

    async Task WatchForFailureAsync()
    {
        var reason = await _log.Failed.WaitAsync(_closing.Token);
        await _broken.CancelAsync();
        _failed.SetResult(reason);
    }

    void ThrowIfFailed()
    {
        if (_log.Failed.IsCompleted) throw new LogFailedException(_log.Failed.Result);
    }
}
