namespace Orchestrator.Model.Nodes;

/// <summary>
/// Every timeout after which one process of a cluster gives up on another (docs/design/timing.md). Instance members
/// follow the three settings. Static ones are the same in every cluster, mostly because other releases rely on them.
/// </summary>
public sealed record ClusterTiming
{
    public const int MinElectionMilliseconds = 200,
        MaxElectionMilliseconds = 4000;

    public const double MinLeaseSeconds = 2,
        MaxLeaseSeconds = 3600;

    /// <summary>So many probes in a row must fail before a silo is suspected.</summary>
    public const int SiloMissedProbes = 2;

    const int MaxStallSeconds = 5;

    public static ClusterTiming Default { get; } = new();

    /// <summary>With the shortest election timeout, which was the default up to release 0.3.</summary>
    public static ClusterTiming Fastest { get; } = new() { ElectionTimeout = Milliseconds(MinElectionMilliseconds) };

    /// <summary>The least silence of a leader after which another is elected.</summary>
    public TimeSpan ElectionTimeout { get; init; } = Stall * 1.5;

    /// <summary>How long a node counts as alive after a heartbeat.</summary>
    public TimeSpan NodeLease { get; init; } = Seconds(3);

    /// <summary>How much longer a node's pods keep their traffic while its kernel responds.</summary>
    public TimeSpan RestartGrace { get; init; } = Seconds(12);

    /// <summary>The pause of a CPU or a disk that the defaults tolerate.</summary>
    public static TimeSpan Stall => Seconds(1);

    /// <summary>How often a deadline is checked that no event announces.</summary>
    public static TimeSpan Tick => Stall / 4;

    /// <summary>The pause that servers allow each other.</summary>
    public TimeSpan ServerStall => Max(Stall, ElectionTimeout / 1.5);

    /// <summary>The pause that agents and ingresses allow a server, and it them.</summary>
    public TimeSpan NodeStall => Min(Max(Stall, NodeLease / 10), Seconds(MaxStallSeconds));

    // Raft

    /// <summary>With the longest random delay of an attempt. A narrow range does, because a member yields to one that asks first.</summary>
    public TimeSpan MaxElectionTimeout =>
        ElectionTimeout + Max(Milliseconds(MinElectionMilliseconds), ElectionTimeout / 5);

    public TimeSpan RaftHeartbeat => Min(ElectionTimeout * 0.3, Max(Tick, ElectionTimeout / 6));

    /// <summary>For entries, which are flushed first. A leader that reaches no quorum for so long steps down.</summary>
    public TimeSpan RaftRequest => ElectionTimeout * 2;

    /// <summary>
    /// For a ping, or a connection with its TLS handshake. A hung member that is not known to be down adds up to three
    /// of these to an election.
    /// </summary>
    public TimeSpan RaftPreVote =>
        Min(ElectionTimeout * 0.4, Tick + Max(TimeSpan.Zero, ElectionTimeout - Default.ElectionTimeout));

    /// <summary>For each step of a snapshot's transfer.</summary>
    public static TimeSpan RaftSnapshot => Seconds(30);

    /// <summary>How long a write or a linearizable read waits for a leader and its response.</summary>
    public static TimeSpan StoreOperation => Seconds(10);

    // Between servers

    /// <summary>For TCP. TLS gets as long again.</summary>
    public TimeSpan PeerConnect => ServerStall;

    public TimeSpan PeerCall => ServerStall * 2;

    /// <summary>The silence before an HTTP/2 ping, and the wait for its response.</summary>
    public TimeSpan PeerPing => ServerStall * 2;

    /// <summary>For the TLS handshake of an accepted connection.</summary>
    public TimeSpan PeerHandshake => ServerStall * 5;

    /// <summary>The period and the timeout of Orleans' probes.</summary>
    public TimeSpan SiloProbe => ServerStall;

    public TimeSpan SiloTableRefresh => SiloProbe * 5;

    /// <summary>For a node's grain, and for a report of leases to the leader.</summary>
    public TimeSpan LeaseCall => NodeStall;

    /// <summary>How often a server reports its leases to the leader.</summary>
    public static TimeSpan LeaseReport => Tick;

    /// <summary>The age at which a report no longer shows that a node is silent: the server itself may hang.</summary>
    public static TimeSpan LeaseReportValidity => LeaseReport * 2;

    // Nodes

    public static TimeSpan NodeHeartbeat => Seconds(1);

    /// <summary>The silence after which an agent tries the next server.</summary>
    public TimeSpan SessionSilence => Max(NodeLease / 2, NodeHeartbeat * 1.5);

    /// <summary>How far that grows while all servers are slow; also the wait for an agent's first welcome.</summary>
    public static TimeSpan MaxSessionSilence => Seconds(10);

    /// <summary>How long an agent prefers other servers to one that has failed it.</summary>
    public static TimeSpan ServerAvoidance => MaxSessionSilence;

    /// <summary>The first pause before an agent or an ingress tries the next server.</summary>
    public static TimeSpan Reconnect => Milliseconds(200);

    /// <inheritdoc cref="PeerConnect"/>
    public TimeSpan NodeConnect => NodeStall;

    /// <summary>The silence before either end pings an API connection. Logs and shells depend on it, not leases.</summary>
    public TimeSpan StreamPing => NodeStall * 5;

    /// <summary>How long a server waits for a client to respond to a ping, or an agent to open a call's stream.</summary>
    public TimeSpan ClientResponse => NodeStall * 10;

    /// <summary>Between TCP keep-alive probes, which the peer's kernel answers however slow its process is.</summary>
    public static TimeSpan TcpKeepAlive => Stall * 10;

    /// <summary>For a TCP handshake with the kernel of a silent machine.</summary>
    public static TimeSpan MachineProbe => Stall;

    /// <summary>The silence after which that probe starts, so that it has ended when the lease does.</summary>
    public TimeSpan NodeOverdue => NodeLease - MachineProbe - Tick;

    /// <summary>How long a new leader waits to hear of its predecessor's node. Other nodes get a whole lease.</summary>
    public TimeSpan LeaderGrace => NodeLease / 2;

    /// <summary>For agents to reconnect after a server's start, before their leases begin.</summary>
    public static TimeSpan StartGrace => Stall * 5;

    /// <summary>How long a call waits for a node whose agent or grain is moving to another server.</summary>
    public TimeSpan SessionMove => Max(ServerStall, NodeStall) * 8;

    // The fence. Agents, servers and leaders of different releases each count a part of it.

    /// <summary>How long after starting a quorum read a server may acknowledge heartbeats.</summary>
    public static TimeSpan QuorumValidity => Seconds(1.5);

    /// <summary>
    /// From the end of the lease to a fenced pod's stop signal. It outlasts two elections at the longest timeout, or
    /// one after a pause of all machines for 15 s.
    /// </summary>
    public static TimeSpan FenceDelay => Seconds(27);

    /// <summary>The same while a server of release 0.4 is a member, which waits no longer for a removed node.</summary>
    public static TimeSpan UpgradeFenceDelay => Seconds(5);

    /// <summary>From that signal to SIGKILL, at most.</summary>
    public static TimeSpan FenceStopGrace => Seconds(3);

    /// <summary>From the end of the lease until the pod has surely ended, despite a stall and clock drift.</summary>
    public static TimeSpan Fence => FenceDelay + FenceStopGrace + (Stall * 2);

    /// <summary>The same, counted from the removal of the node, which a server may learn of late.</summary>
    public static TimeSpan RemovalFence => Fence + QuorumValidity + (Stall / 2);

    // Ingresses

    /// <inheritdoc cref="PeerPing"/>
    public TimeSpan RoutePing => NodeStall * 2;

    /// <summary>How long a route stream waits for a quorum read, which it asks for at each node heartbeat.</summary>
    public TimeSpan RouteQuorumWait => NodeStall;

    /// <summary>For an ingress to find its next server, past two that don't respond.</summary>
    public TimeSpan RouteReconnect => NodeStall * 4;

    /// <summary>How long a silent server may still feed an ingress.</summary>
    public TimeSpan RouteStaleness => NodeStall * 7;

    /// <summary>How long a server holds the poll of an ingress without an agent.</summary>
    public static TimeSpan MemberPoll => NodeHeartbeat * 2;

    public TimeSpan MemberCall => MemberPoll + (NodeStall * 4);

    // The virtual IP

    public static TimeSpan VipHeartbeat => Tick;

    /// <summary>The lease, up to what still fails over within 10 s.</summary>
    public TimeSpan VipTimeout => Min(Max(NodeLease, Seconds(3)), Seconds(8));

    /// <summary>How long a holder without API or quorum keeps the address.</summary>
    public TimeSpan VipGrace => NodeLease + RestartGrace;

    /// <summary>Between a daemon's health reports to its edge process.</summary>
    public static TimeSpan VipReport => Tick * 2;

    public static TimeSpan VipReportValidity => Stall + (VipReport * 2);

    /// <summary>Allows for one retransmitted SYN.</summary>
    public static TimeSpan VipProbe => MachineProbe * 1.5;

    /// <summary>Longer than any takeover or handover.</summary>
    public static TimeSpan VipSettling => Seconds(10);

    /// <summary>All that agents and ingresses use follows from the lease, which their server sends.</summary>
    /// <param name="seconds">Zero from a release that does not send it.</param>
    public static ClusterTiming OfLease(double seconds) =>
        seconds > 0 ? new() { NodeLease = Seconds(Math.Min(seconds, MaxLeaseSeconds)) } : Default;

    /// <summary><see cref="NodeConnect"/> until the lease is known: it grows, or a slow server would never send it.</summary>
    public static TimeSpan FirstConnect(int failedRounds) =>
        Min(Stall * (1.0 + failedRounds), Seconds(MaxStallSeconds));

    static TimeSpan Seconds(double count) => TimeSpan.FromSeconds(count);

    static TimeSpan Milliseconds(int count) => TimeSpan.FromMilliseconds(count);

    static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;
}
