using Microsoft.Extensions.Time.Testing;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Store;

public sealed class SoleHeartbeatTests
{
    [Fact]
    public async Task A_leader_that_started_alone_sends_heartbeats_once_another_has_joined()
    {
        using TempDirectory temp = new();
        FakeTimeProvider clock = new();
        var never = TimeSpan.FromHours(1); // so DotNext sends no heartbeat of its own
        var options = RaftMember.Alone(temp["first"]) with
        {
            ElectionTimeoutLower = never,
            ElectionTimeoutUpper = 2 * never,
            RequestTimeout = never,
            VoteTimeout = never,
            HeartbeatClock = clock,
        };
        await using var first = await RaftMember.OpenAsync(options);
        await using var second = await RaftMember.OpenAsync(
            options with
            {
                DataDirectory = temp["second"],
                RaftEndpoint = Ports.Free(1)[0],
                Join = true,
            }
        );
        await first.Log.ProposeAsync("alone"u8.ToArray(), null, null, default);
        Assert.True(first.Log.IsSoleMember);
        Assert.False(second.Log.IsSoleMember);

        var adding = first.Log.AddMemberAsync(second.Log.Self, default);
        await TickUntilAsync(() => adding.IsCompleted, "the new member");
        await adding;
        var writing = first.Log.ProposeAsync("together"u8.ToArray(), null, null, default);

        // Only a further round tells the follower of the last commit.
        await TickUntilAsync(() => second.Tally.Entries is ["alone", "together"], "the commit on the follower");
        await writing;
        Assert.False(first.Log.IsSoleMember);

        Task TickUntilAsync(Func<bool> condition, string what) =>
            Eventually.HoldsAsync(
                () =>
                {
                    clock.Advance(never / 3);
                    return condition();
                },
                what
            );
    }
}
