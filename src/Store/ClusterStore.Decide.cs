using Grpc.Core;
using Orchestrator.Contracts;

namespace Orchestrator.Store;

/// <summary>
/// Decides and writes in one quorum round. The leader has committed every acknowledged write unless it was deposed, and
/// a commit in its term proves that it was not. So the read before a write need not ask a majority.
/// </summary>
public sealed partial class ClusterStore
{
    /// <summary>In which a majority has confirmed this server as the leader. Until then it may not know all commits.</summary>
    long _confirmedTerm = -1;

    /// <summary>
    /// Runs a decision on a state that has every write acknowledged before the call. If that turns out not to hold,
    /// nothing was written, and the decision runs once more.
    /// </summary>
    /// <param name="decide">Writes at most once, through its basis.</param>
    /// <exception cref="StoreUnavailableException">As for <see cref="ReadAsync"/> and <see cref="Basis.WriteAsync"/>.</exception>
    public async Task<T> DecideAsync<T>(Func<Basis, Task<T>> decide, CancellationToken token = default)
    {
        // Requests that have waited together would otherwise be decided one after the other, on one thread.
        var reading = ReadUnconfirmedAsync(token);
        var basis = reading.IsCompleted
            ? await reading
            : await reading.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            var result = await decide(basis);
            if (await IsConfirmedAsync(basis, token))
                return result;
        }
        catch (TermEndedException)
        {
            // Decided again below.
        }
        catch (Exception rejection) when (rejection is not (StoreUnavailableException or OperationCanceledException))
        {
            if (await IsConfirmedAsync(basis, token))
                throw;
        }

        return await decide(new(this, await ReadAsync(token).ConfigureAwait(ConfigureAwaitOptions.ForceYielding)));
    }

    /// <summary>Catches up with the leader, which a moment ago may have been deposed without knowing it.</summary>
    /// <exception cref="NoLeaderException">No leader responded in time.</exception>
    public async Task<Basis> ReadUnconfirmedAsync(CancellationToken token)
    {
        var leader = _log.Leader;
        var commit = CommittedAsLeader();
        if (leader?.Equals(_log.Self) == false && await _leadersCommit.NextAsync().WaitAsync(token) is { } reply)
            commit = reply.HasUnconfirmedTerm ? new(reply.Index, reply.UnconfirmedTerm) : null;
        if (
            commit is null
            || leader is null
            || !leader.Equals(_log.Leader)
            || !await CatchUpAsync(commit.Index, commit, token)
        )
            return new(this, await ReadAsync(token));
        return new(this, Current) { Unconfirmed = (leader, commit.Term) };
    }

    /// <summary>Null unless this server leads, and knows of all that earlier leaders have committed.</summary>
    internal LogPosition? CommittedAsLeader() =>
        IsLeader
        && _log.Committed is var last
        && last.Term == _log.Term
        && last.Term == Volatile.Read(ref _confirmedTerm)
            ? last
            : null;

    /// <returns>Null if the leader does not respond; a confirmed read then looks for another.</returns>
    async Task<ReadIndexReply?> AskForCommitAsync()
    {
        if (_log.Leader is not { } leader || leader.Equals(_log.Self))
            return null;
        try
        {
            return await WhileLeaderAsync(
                leader,
                (peer, calling) =>
                    peer.ReadIndexAsync(
                        new() { AllowUnconfirmed = true },
                        deadline: InCallTime(),
                        cancellationToken: calling
                    ),
                CancellationToken.None
            );
        }
        catch (RpcException)
        {
            return null;
        }
    }

    async ValueTask<bool> IsConfirmedAsync(Basis basis, CancellationToken token)
    {
        if (basis.Unconfirmed is not var (_, term))
            return true;
        await ReadAsync(token); // a later leader confirms only after it has committed an entry of its own
        return _log.Committed.Term == term;
    }
}
