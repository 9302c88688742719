using System.Net;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Orchestrator.Store.Raft;

/// <summary>What makes an election take one round, and a planned change of the leader no timeout.</summary>
public sealed partial class RaftStateLog : IElections
{
    /// <summary>How many election timeouts the others have to elect one of themselves after a resignation.</summary>
    const int StandBackElections = 5;

    readonly Campaign _campaign;
    Task _pings = Task.CompletedTask;
    Task _succeeding = Task.CompletedTask;

    Campaign IElections.Campaign => _campaign;

    IEnumerable<RaftClusterMember> Others => _cluster.Members.Where(member => member.IsRemote);

    /// <inheritdoc/>
    public async Task StepDownAsync(CancellationToken token)
    {
        await ReadIndexAsync(token); // a majority has all there is, and each of them can be elected
        using var time = CancellationTokenSource.CreateLinkedTokenSource(token, _closing.Token);
        time.CancelAfter(_options.ElectionTimeoutUpper * StandBackElections);
        try
        {
            await ((ICluster)_cluster).ResignAsync(time.Token);

            // With entries that it had no time to replicate, it could be the only one to win again.
            if (!await _cluster.EnableStandbyModeAsync(time.Token))
                return;
            LibraryTimers.ForgetLeader(_cluster);
            await Task.WhenAll(Others.Select(member => TryAsync(((IClusterMember)member).ResignAsync(time.Token))));
            await WaitForLeaderAsync(time.Token);
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            // The others could not agree without it: it is needed.
        }
        finally
        {
            if (!_closing.IsCancellationRequested)
                await _cluster.RevertToNormalModeAsync(_closing.Token);
        }
    }

    /// <summary>Whether this member leads, and the others that respond are a majority.</summary>
    internal bool HasSuccessor => Self.Equals(Leader) && IsMajority(Others.Count(IsUp));

    /// <summary>Whether this member follows, and a leader and all other members respond.</summary>
    internal bool IsSpare => Leader is { } leader && !leader.Equals(Self) && Others.All(IsUp);

    // Once its first entry is committed, a leader's rounds wait for a majority only.
    bool IElections.CanSkip(EndPoint member) =>
        _cluster.LeadershipToken.IsCancellationRequested
        && Others.Any(each => each.EndPoint.Equals(member) && !IsUp(each))
        && IsMajority(_cluster.Members.Count(IsUp));

    void IElections.PreVoteGranted() =>
        _campaign.Yield((Members.TakeWhile(each => !each.Equals(Self)).Count() + 1.0) / (Members.Count + 1));

    void IElections.LeaderResigned()
    {
        if (Leader is not { } leader || leader.Equals(Self) || !_succeeding.IsCompleted)
            return;
        _followed = null; // it has not fallen silent
        CampaignNow(Members.Where(each => !each.Equals(leader)).TakeWhile(each => !each.Equals(Self)).Count());
    }

    /// <summary>Campaigns without waiting for the election timeout, after the members of a lower rank.</summary>
    internal void CampaignNow(int rank)
    {
        LibraryTimers.ForgetLeader(_cluster);
        _campaign.Succeed(rank);
        _succeeding = TryAsync(LibraryTimers.ExpireAsync(_cluster, _options.ElectionTimeoutLower, _closing.Token));
    }

    static bool IsUp(RaftClusterMember member) => member.Status != ClusterMemberStatus.Unavailable;

    bool IsMajority(int count) => count > _cluster.Members.Count / 2;

    /// <summary>
    /// Followers talk to each other only to campaign. Pings keep those connections open, and tell who is down before
    /// the election timeout ends.
    /// </summary>
    async Task PingAsync(CancellationToken closing)
    {
        await _growing.Task.WaitAsync(closing);
        for (Dictionary<RaftClusterMember, Task> pings = []; ; )
        {
            if (!Self.Equals(Leader) && Members.Contains(Self))
            {
                pings = Others.ToDictionary(
                    member => member,
                    member =>
                        pings.GetValueOrDefault(member) is { IsCompleted: false } pending
                            ? pending
                            : TryAsync(((IClusterMember)member).GetMetadataAsync(refresh: true, closing).AsTask())
                );
            }

            await Task.Delay(_options.ElectionTimeoutLower / 2, closing);
        }
    }

    static async Task TryAsync(Task request)
    {
        try
        {
            await request;
        }
        catch (Exception cause)
            when (cause is MemberUnavailableException or OperationCanceledException or ObjectDisposedException)
        {
            // The member's status records the failure, or this member is stopping.
        }
    }
}
