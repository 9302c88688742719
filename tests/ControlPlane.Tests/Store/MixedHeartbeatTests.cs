using System.Collections.Concurrent;
using Orchestrator.Model.Nodes;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Store;

public sealed class MixedHeartbeatTests
{
    [Fact]
    public async Task A_leader_sends_fast_heartbeats_until_all_members_are_upgraded()
    {
        using TempDirectory temp = new();
        var (clock, isMixed) = (new RecordingClock(), true);
        await using var trio = await RaftTrio.OpenAsync(temp, options =>
            options.WithTiming(ClusterTiming.Default) with
            {
                NeedsFastHeartbeats = _ => Volatile.Read(ref isMixed),
                HeartbeatClock = clock,
            }
        );

        await Eventually.HoldsAsync(() => clock.Delays.Count >= 3, "heartbeats");
        Assert.All(clock.Delays, delay => Assert.Equal(TimeSpan.FromMilliseconds(60), delay));

        Volatile.Write(ref isMixed, false);
        await Eventually.HoldsAsync(() => clock.Delays.Contains(ClusterTiming.Stall), "the extra heartbeats to stop");
    }

    sealed class RecordingClock : TimeProvider
    {
        public ConcurrentQueue<TimeSpan> Delays { get; } = [];

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Delays.Enqueue(dueTime);
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
