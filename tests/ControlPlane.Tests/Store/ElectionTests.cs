using System.Net;
using Orchestrator.Store;
using Orchestrator.Store.Raft;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>Members that wait longer for a leader than the test does show that an outcome needed no timeout.</summary>
public sealed class ElectionTests : IAsyncLifetime, IDisposable
{
    // Not longer: DotNext grants no vote until the machine has been up for an election timeout.
    static readonly TimeSpan Never = TimeSpan.FromMinutes(2),
        Soon = TimeSpan.FromSeconds(1);

    readonly TempDirectory _temp = new();
    readonly IPEndPoint[] _endpoints = Ports.Free(5);
    readonly Dictionary<int, RaftMember> _members = [];

    [Fact]
    public void The_pinned_library_has_the_timers_that_a_handover_sets() => Assert.True(LibraryTimers.AreAvailable);

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public async Task A_leader_that_steps_down_has_a_successor_without_a_timeout(int count)
    {
        var leader = await GrowAsync(count);
        for (var round = 1; round <= 4; round++)
        {
            await leader.WriteAsync($"{round}");
            await AllHaveAsync(leader);
            var resigned = leader;
            using CancellationTokenSource patience = new(TimeSpan.FromMinutes(1));
            await resigned.Log.StepDownAsync(patience.Token);

            leader = _members.Values.Single(each => each.Log.Self.Equals(resigned.Log.Leader));
            Assert.NotSame(resigned, leader);
            await leader.Log.WaitForLeadershipAsync(patience.Token);
            Assert.Null(leader.Log.LostLeader); // or the lease of its predecessor's node would be cut short
        }

        Assert.Equal(5, await leader.WriteAsync("last"));
    }

    [Fact]
    public async Task Followers_that_campaign_at_the_same_moment_do_not_split_the_vote()
    {
        // A split vote would take a timeout to repair. The first member yields for a share of it, and the second for more.
        var timeout = TimeSpan.FromSeconds(24);
        for (var index = 0; index < 2; index++)
            await OpenAsync(Options(index, _endpoints[..3], timeout) with { Join = false });
        foreach (var member in _members.Values)
            member.Log.CampaignNow(rank: 0);

        await Eventually.HoldsAsync(() => _members.Values.All(each => each.Log.Leader is not null), "a leader");
        Assert.All(_members.Values, each => Assert.Equal(1, each.Log.Term));
    }

    [Fact]
    public async Task A_follower_is_spare_only_while_all_members_respond()
    {
        for (var index = 0; index < 3; index++)
            await OpenAsync(Options(index, _endpoints[..3], Soon) with { Join = false });
        await Eventually.HoldsAsync(() => _members.Values.Count(each => each.Log.IsSpare) == 2, "two spare followers");

        await CloseAsync(0);
        await Eventually.HoldsAsync(
            () => _members.Values.All(each => each.Log is { IsSpare: false, Leader: not null }),
            "a leader, and no spare follower"
        );
    }

    [Fact]
    public async Task A_member_that_is_down_is_skipped_only_while_the_others_are_a_majority()
    {
        // The second takes the first for a stranger and refuses its votes, so the first stays a follower.
        await OpenAsync(Options(1, _endpoints[2..3], Never));
        IElections watcher = (await OpenAsync(Options(0, _endpoints[..3], Soon) with { Join = false })).Log;
        await Eventually.HoldsAsync(() => watcher.CanSkip(_endpoints[2]), "a ping of the missing member");

        await CloseAsync(1);
        await Eventually.HoldsAsync(() => !watcher.CanSkip(_endpoints[2]), "a ping of the second");
        Assert.False(watcher.CanSkip(_endpoints[1]));
    }

    [Fact]
    public async Task A_second_server_votes_before_it_knows_that_it_is_a_voter()
    {
        // The first has committed the new configuration alone, and stopped before it told the second.
        var first = Options(0, _endpoints[..1], Soon) with { Join = false };
        await (await OpenAsync(first)).WriteAsync("alone");
        await CloseAsync(0);
        File.Delete(RaftStateLog.MembersPath(first));
        await MemberFile.CreateAsync(RaftStateLog.MembersPath(first), _endpoints[..2], default);

        var second = await OpenAsync(Options(1, _endpoints[..1], Soon));
        var restarted = await OpenAsync(first);

        await restarted.Log.WaitForLeadershipAsync(default).WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(2, await restarted.WriteAsync("together"));
        await Eventually.HoldsAsync(() => second.Tally.Entries is ["alone", "together"], "both entries");
    }

    [Fact]
    public async Task A_joining_server_restarts_before_its_promotion_but_not_at_another_address()
    {
        var joining = Options(1, _endpoints[..1], Never);
        await OpenAsync(joining);
        await CloseAsync(1);

        await Assert.ThrowsAsync<NotAMemberException>(() =>
            RaftMember.OpenAsync(joining with { RaftEndpoint = _endpoints[2], Members = [] })
        );
        var restarted = await OpenAsync(joining with { Members = [] });
        Assert.Equal(_endpoints[..1], restarted.Log.Members);
        Assert.False(restarted.Log.IsSoleMember);
    }

    [Fact]
    public async Task A_server_that_rejoins_at_its_old_address_can_lead()
    {
        var leader = await GrowAsync(2);
        await leader.Log.RemoveMemberAsync(_endpoints[1], default);
        await Eventually.HoldsAsync(() => leader.Log.IsSoleMember, "the removal");
        await CloseAsync(1);
        Directory.Delete(_temp["member-1"], recursive: true);

        // A round of two members may have failed with that, and the next election is minutes away.
        await CloseAsync(0);
        leader = await GrowAsync(1);

        // The log that it replays adds and removes it.
        var rejoined = await JoinAsync(leader, 1);
        using CancellationTokenSource patience = new(TimeSpan.FromMinutes(1));
        await leader.Log.StepDownAsync(patience.Token);
        await rejoined.Log.WaitForLeadershipAsync(patience.Token);
        Assert.Equal(1, await rejoined.WriteAsync("led"));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var member in _members.Values)
            await member.DisposeAsync();
    }

    public void Dispose() => _temp.Dispose();

    async Task<RaftMember> GrowAsync(int count)
    {
        var leader = await OpenAsync(Options(0, _endpoints[..1], Never) with { Join = false });
        for (var number = 1; number < count; number++)
            await JoinAsync(leader, number);
        return leader;
    }

    async Task<RaftMember> JoinAsync(RaftMember leader, int number)
    {
        var member = await OpenAsync(
            Options(number, [.. leader.Log.Members], Never) with
            {
                MembersIndex = leader.Log.AppliedIndex,
            }
        );
        await leader.Log.AddMemberAsync(member.Log.Self, default);
        await AllHaveAsync(leader);
        return member;
    }

    // Each read is a round of heartbeats, of which there are no others.
    Task AllHaveAsync(RaftMember leader) =>
        Eventually.HoldsAsync(
            async () =>
                await leader.Log.ReadIndexAsync(default) is var index
                && _members.Values.All(each =>
                    each.Log.AppliedIndex >= index && each.Log.Members.Count == _members.Count
                ),
            "every member to have the log"
        );

    StoreOptions Options(int number, IPEndPoint[] voters, TimeSpan timeout) =>
        new(_temp[$"member-{number}"], _endpoints[number], RaftMember.Members(voters))
        {
            ElectionTimeoutLower = timeout,
            ElectionTimeoutUpper = timeout * 1.2,
            VoteTimeout = timeout == Never ? TimeSpan.FromSeconds(10) : timeout / 4,
            RequestTimeout = TimeSpan.FromSeconds(10),
            Join = true,
        };

    async Task<RaftMember> OpenAsync(StoreOptions options) =>
        _members[Array.IndexOf(_endpoints, options.RaftEndpoint)] = await RaftMember.OpenAsync(options);

    async Task CloseAsync(int number)
    {
        await _members[number].DisposeAsync();
        _members.Remove(number);
    }
}
