using System.Runtime.CompilerServices;
using DotNext.IO.Log;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace Orchestrator.Store.Raft;

/// <summary>
/// Our log and vote as the library wants to see them. Its interface has an internal setter (6.12.0, which is pinned), so it can only be had by deriving from the library's
/// own log. That one is never constructed, and nothing of it is used but that property.
/// </summary>
sealed class PersistentState() : WriteAheadLog(null!, null!), IPersistentState
{
    RaftLog _log = null!; // see Of

    int IPersistentState.Version => 0;

    long IPersistentState.Term => _log.Vote.Current.Term;

    long IAuditTrail.LastEntryIndex => _log.Last;

    long IAuditTrail.LastCommittedEntryIndex => _log.Committed;

    public static IPersistentState Of(RaftLog log)
    {
        var state = (PersistentState)RuntimeHelpers.GetUninitializedObject(typeof(PersistentState));
        state._log = log;
        return state;
    }

    bool IPersistentState.IsVotedFor(in ClusterMemberId id) => (_log.Vote.Current.For ?? id) == id;

    async ValueTask<long> IPersistentState.IncrementTermAsync(ClusterMemberId member, CancellationToken token) =>
        (await _log.Vote.ChangeAsync(vote => new Vote(vote.Term + 1, member), token)).Term;

    async ValueTask IPersistentState.UpdateTermAsync(long term, bool resetLastVote, CancellationToken token) =>
        await _log.Vote.ChangeAsync(vote => new Vote(term, resetLastVote ? null : vote.For), token);

    async ValueTask IPersistentState.UpdateVotedForAsync(ClusterMemberId member, CancellationToken token) =>
        await _log.Vote.ChangeAsync(vote => vote with { For = member }, token);

    Task IAuditTrail.InitializeAsync(CancellationToken token) => Task.CompletedTask; // it is replayed before the cluster is started

    ValueTask<long> IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(TEntry entry, CancellationToken token) => _log.LeadAsync(entry, token);

    ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(ILogEntryProducer<TEntry> entries, long startIndex, bool skipCommitted, CancellationToken token) =>
        _log.FollowAsync(entries, startIndex, token);

    ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(TEntry entry, long startIndex, CancellationToken token) => _log.InstallAsync(entry, startIndex, token);

    ValueTask<TResult> IAuditTrail<IRaftLogEntry>.ReadAsync<TResult>(ILogEntryConsumer<IRaftLogEntry, TResult> reader, long startIndex, long endIndex, CancellationToken token) =>
        WaitingRounds.PassedOver is TResult passedOver && WaitingRounds.AnyFor(reader) ? ValueTask.FromResult(passedOver) : _log.ReadAsync(reader, startIndex, endIndex, token);

    ValueTask<long> IAuditTrail.CommitAsync(long endIndex, CancellationToken token) => ValueTask.FromResult(_log.Commit(endIndex));

    ValueTask IAuditTrail.WaitForApplyAsync(long index, CancellationToken token) => _log.WaitForAppliedAsync(index, token);

    ValueTask IAuditTrail.WaitForApplyAsync(CancellationToken token) => _log.WaitForAppliedAsync(_log.Applied + 1, token);
}
