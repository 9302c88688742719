using Orchestrator.Model.Nodes;
using Orchestrator.Testing;

namespace Orchestrator.Simulation.NodeFailures;

/// <summary>The fence over generated settings, drifting clocks, pauses, cuts and slow elections.</summary>
public sealed class FenceProperties
{
    static readonly int[] Machines = [0, 1, 2, FenceWorld.Agent];

    readonly Random _random = new(Cases.Seed);

    [Fact]
    public void A_pod_is_killed_before_it_is_replaced()
    {
        var replaced = Replacements(promise: null);
        Assert.NotEmpty(replaced);
        Assert.All(replaced, world => Assert.True(world.KilledAt + ClusterTiming.Stall <= world.ReplacedAt));
    }

    [Fact]
    public void That_test_finds_a_leader_that_waits_only_as_long_as_release_0_4() =>
        Assert.Contains(Replacements(Seconds(10)), world => world.KilledAt is null);

    [Fact]
    public void No_pod_is_stopped_by_two_of_the_slowest_elections_or_by_a_pause_of_all_machines()
    {
        for (var left = Cases.Or(300, 10_000); left > 0; left--)
        {
            var timing = AnyTiming();
            var world = Settled(timing);
            var round = timing.MaxElectionTimeout + (timing.RaftPreVote * 3);
            if (left % 2 == 0)
            {
                world.Election = round * 2;
                world.Pause(0, Seconds(120));
            }
            else
            {
                world.Election = round;
                var pause = Between(1, 15);
                foreach (var machine in Machines)
                    world.Pause(machine, pause);
            }

            world.Run(Seconds(90));
            Assert.True(world.SignalledAt is null, $"seed {Cases.Seed}: {timing.ElectionTimeout}, {timing.NodeLease}");
        }
    }

    [Fact]
    public void A_hung_server_makes_no_other_node_silent()
    {
        for (var left = Cases.Or(300, 10_000); left > 0; left--)
        {
            var world = Settled(ClusterTiming.Default);
            world.Pause(_random.Next(3), Between(0.1, 30));
            world.Run(Seconds(40));
            Assert.Null(world.SilentAt);
        }
    }

    [Fact]
    public void A_dead_node_is_silent_after_its_lease_and_its_pod_is_replaced_after_forty_seconds()
    {
        for (var left = Cases.Or(100, 10_000); left > 0; left--)
        {
            var world = Settled(ClusterTiming.Default);
            var death = world.Now;
            world.Pause(FenceWorld.Agent, Seconds(120));
            world.Run(Seconds(60));
            Assert.InRange((world.SilentAt - death)?.TotalSeconds ?? 0, 1.9, 3.3);
            Assert.InRange((world.ReplacedAt - death)?.TotalSeconds ?? 0, 38, 41);
        }
    }

    List<FenceWorld> Replacements(TimeSpan? promise)
    {
        List<FenceWorld> worlds = [];
        for (var left = Cases.Or(300, 10_000); left > 0; left--)
        {
            var world = Settled(AnyTiming(), promise);
            for (var faults = 0; faults < 8; faults++)
            {
                world.Election = Between(0.2, 20);
                var length = _random.Next(2) == 0 ? Between(0.1, 5) : Between(5, 120);
                Action<int, TimeSpan> fault = _random.Next(2) == 0 ? world.Pause : world.Cut;
                foreach (var machine in Machines.Where(_ => _random.Next(3) == 0))
                    fault(machine, length);
                world.Run(Between(0.1, 40));
            }

            worlds.Add(world);
        }

        return worlds.FindAll(world => world.ReplacedAt is not null);
    }

    /// <summary>NTP slews a clock by at most 500 ppm.</summary>
    FenceWorld Settled(ClusterTiming timing, TimeSpan? promise = null)
    {
        FenceWorld world = new(timing, Machines.Select(_ => 1 + (_random.Next(-1, 2) * 0.0005)), _random.Next(3))
        {
            Promise = promise ?? Seconds((int)ClusterTiming.Fence.TotalSeconds),
        };
        world.Run(timing.NodeLease + Between(1, 2));
        return world;
    }

    ClusterTiming AnyTiming() =>
        new()
        {
            ElectionTimeout = _random
                .GetItems([200, 1500, 4000], 1)
                .Select(each => TimeSpan.FromMilliseconds(each))
                .Single(),
            NodeLease =
                _random.Next(2) == 0 ? ClusterTiming.Default.NodeLease : Between(ClusterTiming.MinLeaseSeconds, 20),
        };

    TimeSpan Between(double least, double most) => Seconds(least + (_random.NextDouble() * (most - least)));

    static TimeSpan Seconds(double count) => TimeSpan.FromSeconds(count);
}
