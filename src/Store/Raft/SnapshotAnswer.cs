using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Orchestrator.Store.Raft;

/// <summary>What a leader sends a member, and what it makes of the answer to a snapshot, of which the library gets two kinds wrong.</summary>
/// <param name="endIndex">The last entry of the round: what the other members are sent.</param>
sealed class SnapshotAnswer<TResult>(ILogEntryConsumer<IRaftLogEntry, TResult> sender, long term, long endIndex) : ILogEntryConsumer<IRaftLogEntry, TResult>
{
    bool ILogEntryConsumer<IRaftLogEntry, TResult>.LogEntryMetadataOnly => sender.LogEntryMetadataOnly;

    public ValueTask<TResult> ReadAsync<TEntry, TList>(TList entries, long? snapshotIndex, CancellationToken token)
        where TEntry : IRaftLogEntry
        where TList : IReadOnlyList<TEntry>
    {
        var answer = sender.ReadAsync<TEntry, TList>(entries, snapshotIndex, token);
        return snapshotIndex is { } index ? SentAsync(answer, index) : answer;
    }

    async ValueTask<TResult> SentAsync(ValueTask<TResult> sending, long index)
    {
        var result = await sending;
        return result is Result<ReplicationStatus> answer && (HasItAlready(answer) || IsStillBehind(answer, index))
            ? (TResult)(object)(answer with { Value = answer.Value with { Result = HeartbeatResult.Replicated } }) // goes on behind it, and counts towards no commit
            : result;
    }

    /// <summary>
    /// As after a crash before it could say so. The library goes on from an ever earlier index, and the member stays behind until the leader's next snapshot.
    /// The only other reason for a refusal is a later term (RaftCluster.InstallSnapshotAsync, 6.12.0).
    /// </summary>
    bool HasItAlready(Result<ReplicationStatus> answer) => answer.Value.Result == HeartbeatResult.Rejected && answer.Term <= term;

    /// <summary>
    /// The library ends a round when a majority has taken something of its term, and commits the median of what these have, not of what all have
    /// (LeaderState.GetCommitIndex, 6.12.0): with a member among them that has only the snapshot, an entry that two of five have.
    /// </summary>
    bool IsStillBehind(Result<ReplicationStatus> answer, long index) => answer.Value.Result == HeartbeatResult.ReplicatedWithLeaderTerm && index < endIndex;
}
