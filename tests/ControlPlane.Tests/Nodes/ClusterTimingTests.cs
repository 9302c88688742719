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

    static readonly Release Current = new(
        QuorumValidity,
        FenceDelay,
        FenceStopGrace,
        Seconds((int)Fence.TotalSeconds),
        RemovalFence
    );

    static readonly Release Previous = new(Seconds(1.5), Seconds(5), Seconds(3), Seconds(10), Seconds(12));

    [Fact]
    public void A_fenced_pod_is_killed_before_it_is_replaced_in_any_mix_of_releases()
    {
        Release[] releases = [Current, Previous];
        var mixes =
            from agent in releases
            from server in releases
            from leader in releases
            from lease in Settings().Select(each => each.NodeLease)
            select (agent, server, leader, lease);
        Assert.All(mixes, mix =>
        {
            var isUpgrading = mix.agent == Current && (mix.server == Previous || mix.leader == Previous);
            var delay = isUpgrading ? UpgradeFenceDelay : mix.agent.Delay;

            // The log has the node as silent from time zero. A server acknowledges a heartbeat as late as it may.
            var killed = mix.server.QuorumValidity + mix.lease + delay + mix.agent.StopGrace;

            // Beyond a quarter of an hour, the worst drift would use up the margin.
            var ended = (killed * (mix.lease.TotalMinutes <= 15 ? Drift : 1)) + Stall;
            var waited = new Revocation(TimeSpan.Zero).Over(mix.lease, mix.leader.QuorumValidity, ended);
            Assert.True(waited < mix.agent.Promise);
            Assert.True(ended < mix.lease + mix.leader.AfterRemoval);
        });
    }

    [Fact]
    public void No_setting_lets_two_elections_or_one_after_a_pause_of_15_seconds_outlast_the_fence() =>
        Assert.All(Settings(), timing =>
        {
            // The last heartbeat before the outage, then one try at the hung server and a new session at another.
            var around = NodeHeartbeat + timing.NodeConnect + NodeHeartbeat + Tick;
            var untilFence = timing.NodeLease + FenceDelay;
            Assert.True((Election(timing) * 2) + around < untilFence);
            Assert.True(Seconds(15) + Election(timing) + around < untilFence);
        });

    [Fact]
    public void A_hung_server_is_left_in_time_to_keep_a_fenced_pod_however_slow_earlier_servers_were() =>
        Assert.All(Settings(), timing =>
        {
            SessionPatience agent = new();
            agent.Heard(new() { Welcome = new() { LeaseSeconds = timing.NodeLease.TotalSeconds } });
            agent.Heard(new() { Peers = new() { Nodes = { Enumerable.Repeat(new PeerNode(), 100) } } });
            for (var slowServers = 0; slowServers < 6; slowServers++, agent.RanOut())
                Assert.True(agent.Silence * 2 < timing.NodeLease + FenceDelay);
        });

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
                Assert.True(NodeHeartbeat + timing.NodeStall + LeaseReportValidity < timing.NodeLease);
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
        TimeSpan QuorumValidity,
        TimeSpan Delay,
        TimeSpan StopGrace,
        TimeSpan Promise,
        TimeSpan AfterRemoval
    );
}
