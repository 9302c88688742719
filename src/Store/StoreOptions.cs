using System.Collections.Immutable;
using System.Net;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;

namespace Orchestrator.Store;

/// <summary>One server of the control plane.</summary>
/// <param name="Raft">Where it speaks Raft; this is its identity, so it never changes.</param>
/// <param name="Peer">Where it serves the Peer service, for writes and reads that others forward to it.</param>
public sealed record StoreMember(IPEndPoint Raft, Uri Peer);

/// <summary>
/// Where a store lives, who shares it, and how patient it is.
/// </summary>
public sealed record StoreOptions(string DataDirectory, IPEndPoint RaftEndpoint, ImmutableArray<StoreMember> Members)
{
    /// <summary>
    /// An election starts after a random silence of the leader between this and <see cref="ElectionTimeoutUpper"/>.
    /// A server sets this and the other timeouts by <see cref="WithTiming"/>.
    /// </summary>
    public TimeSpan ElectionTimeoutLower { get; init; } = ClusterTiming.Fastest.ElectionTimeout;

    public ClusterTiming Timing { get; private init; } = ClusterTiming.Fastest;

    /// <summary>Times the heartbeats that DotNext does not send by itself.</summary>
    internal TimeProvider HeartbeatClock { get; init; } = TimeProvider.System;

    /// <summary>See <see cref="ElectionTimeoutLower"/>.</summary>
    public TimeSpan ElectionTimeoutUpper { get; init; } = ClusterTiming.Fastest.MaxElectionTimeout;

    /// <summary>
    /// How long a member may be silent when entries or a heartbeat are sent to it: a flush on a slow disk. A leader that
    /// reaches no majority for so long is none.
    /// </summary>
    public TimeSpan RequestTimeout { get; init; } = ClusterTiming.Fastest.RaftRequest;

    /// <summary>
    /// How long a member may take to answer a ping or to be connected to, unless it is known to be down.
    /// </summary>
    public TimeSpan VoteTimeout { get; init; } = ClusterTiming.Fastest.RaftPreVote;

    /// <summary>How long a member may be silent in the middle of a snapshot, and at its end, when it flushes and verifies it.</summary>
    public TimeSpan SnapshotTimeout { get; init; } = ClusterTiming.RaftSnapshot;

    /// <summary>What this server is called when it claims the leadership.</summary>
    public string ServerName { get; init; } = RaftEndpoint.ToString();

    /// <summary>How long a write or a linearizable read may look for a leader and wait for its answer.</summary>
    public TimeSpan OperationTimeout { get; init; } = ClusterTiming.StoreOperation;

    /// <summary>
    /// A snapshot is written after this many bytes of log, and of a large state after as much as the state itself.
    /// </summary>
    public long SnapshotEveryBytes { get; init; } = 64 << 20;

    /// <summary>A snapshot is written after this many entries, so that a restart replays few.</summary>
    public long SnapshotEveryEntries { get; init; } = 50_000;

    /// <summary>
    /// Writes are refused while the leader's disk has fewer bytes left: room for what is on its way, and for the next
    /// snapshot of a small state. Deletions and what nodes and controllers write go on for as long as the log has room.
    /// </summary>
    public long MinFreeBytes { get; init; } = 64 << 20;

    /// <summary>Disk space that is set aside for the log, for when something else fills the disk; 0 for none.</summary>
    public long ReserveBytes { get; init; }

    /// <summary>
    /// The bytes after which the log goes on in a new file. Up to three sixteenths of them are set aside ahead of it.
    /// </summary>
    public int LogSegmentBytes { get; init; } = 16 << 20;

    /// <summary>
    /// How many revisions are kept, to be watched from and to look back at. Each costs the objects it replaced in
    /// memory and in snapshots, a few KiB. The history limits apply separately to the watch buffer, which has every
    /// revision, and to the users' history, which leaves out Leases and Events.
    /// </summary>
    public int HistoryRevisions { get; init; } = 16_384;

    /// <summary>
    /// The most memory that the kept revisions may take, whatever <see cref="Memory"/> allows.
    /// </summary>
    public long HistoryBytes { get; init; } = 256 << 20;

    /// <summary>Null for no other limit than <see cref="HistoryBytes"/>.</summary>
    public Memory.MemoryBudget? Memory { get; init; }

    /// <summary>Null keeps the history in memory and snapshots only.</summary>
    public Archive.ArchiveOptions? Archive { get; init; }

    /// <summary>How old a revision in memory may be, against the newest one.</summary>
    public TimeSpan HistoryAge { get; init; } = TimeSpan.FromHours(24);

    /// <summary>
    /// This server comes to a cluster that is there already, whose voters are <see cref="Members"/>. It follows when
    /// it is made one of them.
    /// </summary>
    public bool Join { get; init; }

    /// <summary>The log index as of which <see cref="Members"/> are known. Earlier changes of the members are ignored.</summary>
    public long MembersIndex { get; init; }

    /// <summary>Where a server that is not among <see cref="Members"/> serves the Peer service: one that came later.</summary>
    public Func<IPEndPoint, Uri>? PeerAt { get; init; }

    /// <summary>Makes a command one that all servers of the state can read, or throws a <see cref="NotUnderstoodException"/>; null where there is one release only.</summary>
    public Func<ClusterState, Command, Command>? Fit { get; init; }

    /// <summary>How both sides of a Raft connection authenticate; null means in the clear, for one machine only.</summary>
    public RaftTls? Tls { get; init; }

    /// <summary>With 1:1 NAT, the local address at which Raft listens.</summary>
    public IPAddress? BindAddress { get; init; }

    /// <summary>The keys that encrypt Secrets; null for a store that never does.</summary>
    public KeyFile? Keys { get; init; }

    /// <summary>Null keeps none.</summary>
    public LocalSnapshots? LocalSnapshots { get; init; }

    /// <summary>Adds to this server's keys, durably.</summary>
    /// <exception cref="IOException">The key file can't be written.</exception>
    public void SaveKeys(IEnumerable<EncryptionKey> keys)
    {
        var file = Keys ?? throw new InvalidOperationException("The store has no key file.");
        file.Add(keys);
    }

    public StoreOptions WithTiming(ClusterTiming timing) => this with
    {
        Timing = timing,
        ElectionTimeoutLower = timing.ElectionTimeout,
        ElectionTimeoutUpper = timing.MaxElectionTimeout,
        RequestTimeout = timing.RaftRequest,
        VoteTimeout = timing.RaftPreVote,
    };

    /// <summary>Scales only Raft's timeouts, without limit. Tests choose a leader with it.</summary>
    public StoreOptions WithElectionTimeout(TimeSpan lower)
    {
        var times = lower / ElectionTimeoutLower;
        return this with { ElectionTimeoutLower = lower, ElectionTimeoutUpper = ElectionTimeoutUpper * times, RequestTimeout = RequestTimeout * times, VoteTimeout = VoteTimeout * times };
    }
}

/// <summary>
/// Makes a plain Raft connection one that is secured and whose other side is a member; both throw an AuthenticationException or IOException for anybody else. Asked for each
/// connection, because certificates are renewed.
/// </summary>
public sealed record RaftTls(Func<Stream, CancellationToken, Task<Stream>> Accept, Func<Stream, CancellationToken, Task<Stream>> Connect);
