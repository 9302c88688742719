using Orchestrator.Contracts;
using Orchestrator.Model.Nodes;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.Testing;
using static Orchestrator.Model.Nodes.ClusterTiming;

namespace Orchestrator.ControlPlane.Tests.Nodes;

/// <summary>The inequalities of docs/design/timing.md, over all settings that a server accepts.</summary>
public sealed class ClusterTimingTests
{
    /// <summary>Two clocks that NTP slews apart at its limit of 500 ppm each.</summary>
    const double Drift = 1.001;

    static readonly Release[] Releases =
    [
        new(
            Default.NodeLease,
            QuorumValidity,
            FenceDelay + FenceStopGrace,
            Seconds((int)Fence.TotalSeconds),
            RemovalFence
        ),
        new(Seconds(3), Seconds(1.5), Seconds(5 + 3), Seconds(10), Seconds(12)), // 0.3
    ];

    [Fact]
    public void A_fenced_pod_is_killed_before_it_is_replaced_in_any_mix_of_releases()
    {
        var mixes =
            from agent in Releases
            from server in Releases
            from leader in Releases
            from lease in Settings().Select(each => (TimeSpan?)each.NodeLease).Append(null) // null: each has its default
            select (agent, server, leader, given: lease ?? server.Lease, counted: lease ?? leader.Lease);
        Assert.All(mixes, mix =>
        {
            // The log has the node as silent from time zero. A server acknowledges a heartbeat as late as it may.
            var killed = mix.server.QuorumValidity + mix.given + mix.agent.UntilKill;

            // Beyond a quarter of an hour, the worst drift would use up the margin.
            var ended = (killed * (mix.given.TotalMinutes <= 15 ? Drift : 1)) + Stall;
            var waited = new Revocation(TimeSpan.Zero).Over(mix.counted, mix.leader.QuorumValidity, ended);
            Assert.True(waited < mix.agent.Promise);
            Assert.True(ended < mix.counted + mix.leader.AfterRemoval);
        });
    }

    [Fact]
    public void By_default_the_loss_of_the_leader_fences_no_pod_of_another_node() =>
        Assert.True(
            NodeHeartbeat + Election(Default) + (Default.SiloProbe * (SiloMissedProbes + 1)) + NodeHeartbeat
                < Default.NodeLease + FenceDelay
        );

    [Fact]
    public void Raft_can_keep_and_elect_a_leader() => Assert.All(Settings(), timing =>
        {
            Assert.True(timing.RaftHeartbeat * 3 < timing.ElectionTimeout);
            Assert.True(timing.RaftPreVote * 2 < timing.ElectionTimeout);
            Assert.True(timing.ElectionTimeout < timing.MaxElectionTimeout);
            Assert.True(timing.MaxElectionTimeout <= timing.RaftRequest);
            Assert.True(Election(timing) < StoreOperation);
            Assert.True(timing.PeerCall < StoreOperation);
            Assert.True(timing.PeerConnect * 2 < timing.PeerHandshake);
        });

    [Fact]
    public void The_shortest_election_timeout_gives_the_timing_of_release_0_3() =>
        Assert.Equal(
            [60, 80, 400, 400],
            new[]
            {
                Fastest.RaftHeartbeat,
                Fastest.RaftPreVote,
                Fastest.MaxElectionTimeout,
                Fastest.RaftRequest,
            }.Select(each => each.TotalMilliseconds)
        );

    [Fact]
    public void From_the_defaults_up_a_stall_trips_nothing() =>
        Assert.All(
            Settings()
                .Where(each => each.ElectionTimeout >= Default.ElectionTimeout && each.NodeLease >= Default.NodeLease),
            timing =>
            {
                Assert.True(timing.RaftHeartbeat + timing.ServerStall < timing.ElectionTimeout);
                Assert.True(Stall < timing.PeerCall && Stall < timing.PeerPing && Stall < timing.RoutePing);
                Assert.True(Stall < timing.SiloProbe * (SiloMissedProbes - 0.5)); // the last is indirect, and gets half
                Assert.True(NodeHeartbeat + timing.NodeStall + Reconnect < timing.NodeLease);
                Assert.True(timing.SessionSilence + Reconnect + timing.NodeConnect < timing.NodeLease);
                Assert.True(ClusterTiming.VipHeartbeat + Stall < timing.VipTimeout);
                Assert.True(VipReport + Stall < VipReportValidity);
            }
        );

    [Fact]
    public void Whoever_waits_for_a_failover_waits_longer_than_it_takes() => Assert.All(Settings(), timing =>
        {
            Assert.True(NodeHeartbeat + Tick < QuorumValidity);
            Assert.True(NodeHeartbeat < timing.SessionSilence && timing.SessionSilence < timing.NodeLease);
            Assert.True(NodeHeartbeat + timing.LeaseCall <= timing.NodeLease);
            Assert.True(timing.NodeOverdue > TimeSpan.Zero && timing.NodeOverdue + MachineProbe < timing.NodeLease);
            Assert.True(timing.SiloProbe * (SiloMissedProbes + 2) < timing.SessionMove);
            var pastTwoServers = (timing.NodeConnect * 2) + (Reconnect * 1.5 * 3);
            Assert.True(pastTwoServers < timing.RouteReconnect);
            Assert.True((timing.RoutePing * 2) + pastTwoServers < timing.RouteStaleness);
            Assert.True(
                QuorumValidity + NodeHeartbeat + timing.RouteQuorumWait + pastTwoServers < timing.RouteStaleness
            );
            Assert.True(timing.VipTimeout + VipReport < VipSettling);
        });

    [Fact]
    public void An_agent_learns_its_servers_timing() => Assert.All(Settings(), timing =>
        {
            SessionPatience agent = new();
            agent.Heard(new() { Welcome = new() { LeaseSeconds = timing.NodeLease.TotalSeconds } });
            Assert.NotNull(agent.Timing);
            Assert.Equal(timing.NodeStall.TotalSeconds, agent.Timing.NodeStall.TotalSeconds, tolerance: 0.001);
            Assert.Equal(timing.SessionSilence.TotalSeconds, agent.Silence.TotalSeconds, tolerance: 0.001);
            Assert.True(FirstConnect(int.MaxValue) >= timing.NodeConnect);
        });

    [Fact]
    public void A_server_that_sends_no_lease_has_the_default() => Assert.Equal(Default, OfLease(0));

    static TimeSpan Election(ClusterTiming timing) => timing.MaxElectionTimeout + (timing.RaftPreVote * 3);

    static TimeSpan Seconds(double count) => TimeSpan.FromSeconds(count);

    static IEnumerable<ClusterTiming> Settings()
    {
        Random random = new(Cases.Seed);
        return from election in Range(
                MinElectionMilliseconds,
                Default.ElectionTimeout.TotalMilliseconds,
                MaxElectionMilliseconds
            )
            from lease in Range(MinLeaseSeconds, Default.NodeLease.TotalSeconds, MaxLeaseSeconds)
            select new ClusterTiming
            {
                ElectionTimeout = TimeSpan.FromMilliseconds((int)election),
                NodeLease = Seconds(lease),
            };

        double[] Range(double least, double usual, double most) =>
            [
                least,
                usual,
                most,
                .. Enumerable.Range(0, 40).Select(_ => least * Math.Pow(most / least, random.NextDouble())),
            ];
    }

    sealed record Release(
        TimeSpan Lease,
        TimeSpan QuorumValidity,
        TimeSpan UntilKill,
        TimeSpan Promise,
        TimeSpan AfterRemoval
    );
}
