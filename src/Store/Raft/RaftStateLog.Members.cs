using System.Net;
using DotNext.Net.Cluster.Consensus.Raft;
using LibraryNotLeader = DotNext.Net.Cluster.Consensus.Raft.NotLeaderException;

namespace Orchestrator.Store.Raft;

/// <summary>Who votes.</summary>
public sealed partial class RaftStateLog
{
    /// <inheritdoc/>
    public Task AddMemberAsync(IPEndPoint member, CancellationToken token) => ChangeMembersAsync(
        Members.Contains(member) ? $"{member} is already a voter." : null,
        async () => await _cluster.AddMemberAsync(member, token) ? null : $"{member} did not catch up: it does not respond, or is too far behind.");

    /// <inheritdoc/>
    public async Task RemoveMemberAsync(IPEndPoint member, CancellationToken token)
    {
        ThrowIfFailed();
        if (member.Equals(Self) && Members.Count > 1 && Equals(Leader, Self))
        {
            await StepDownAsync(token);
            throw new NotLeaderException(Leader);
        }

        await ChangeMembersAsync(
            !Members.Contains(member) ? $"{member} is not a voter."
                : Members.Count == 1 ? "The last member can't be removed." : null,
            async () => await _cluster.RemoveMemberAsync(member, token) ? null : $"{member} was removed concurrently.");
    }

    async Task ChangeMembersAsync(string? refused, Func<Task<string?>> change)
    {
        ThrowIfFailed();
        if (!Equals(Leader, Self)) throw new NotLeaderException(Leader);
        if (refused is not null) throw new MembershipException(refused);
        _growing.TrySetResult();
        try
        {
            Failpoints.Reach(Failpoint.MembersChanging);
            if (await change() is { } failed) throw new MembershipException(failed);
            Failpoints.Reach(Failpoint.MembersChanged);
            await StartRoundAsync(CancellationToken.None); // so that followers apply it before the next heartbeat
        }
        catch (LibraryNotLeader cause)
        {
            throw new NotLeaderException(Leader, cause);
        }
        catch (RaftCluster<RaftClusterMember>.ConcurrentMembershipModificationException)
        {
            throw new MembershipException("Another membership change is in progress; retry when it is done.");
        }
    }
}
