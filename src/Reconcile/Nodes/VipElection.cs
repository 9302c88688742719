using System.Collections.Immutable;
using Orchestrator.Model.Nodes;

namespace Orchestrator.Reconcile.Nodes;

/// <summary>From worst to best. The numbers are sent between releases.</summary>
public enum VipHealth
{
    /// <summary>It can't hold the address at all.</summary>
    Unable = 0,
    Leaving = 10,
    NoApi = 20,
    NoQuorum = 30,
    Cordoned = 40,
    Healthy = 50,
}

/// <summary>What a server says of itself in each heartbeat.</summary>
public sealed record VipCandidate(string Name, bool HasIngress, VipHealth Health)
{
    /// <summary>Itself, or a holder that it hears; empty for none.</summary>
    public string Holder { get; init; } = "";

    /// <summary>How many peers it has heard for a while. Just after a partition, this tells the larger side.</summary>
    public int Reach { get; init; }

    /// <summary>None from a release that does not probe, which is therefore never passed over.</summary>
    public VipPorts Ports { get; init; }

    /// <summary>What its probes show, by the peer's name.</summary>
    public ImmutableDictionary<string, VipAccess> Probes { get; init; } = ImmutableDictionary<string, VipAccess>.Empty;

    public bool Holds => Holder == Name;

    /// <summary>It receives no heartbeats, or only just began to.</summary>
    internal bool IsDeaf => Reach == 0;

    /// <summary>Sites come before the API.</summary>
    internal int Rank => (int)Health + (HasIngress && Health > VipHealth.Leaving ? 100 : 0);
}

/// <summary>A peer's last heartbeat.</summary>
/// <param name="Since">The start of its unbroken run of heartbeats.</param>
public sealed record VipPeer(VipCandidate Candidate, TimeSpan Since, TimeSpan Expires);

/// <param name="KnownPeers">How many other servers the cluster has.</param>
/// <param name="IsIdle">Whether no client of a site is connected to the address.</param>
public readonly record struct VipObservation(VipHealth Health, int KnownPeers, bool HasLink = true, bool IsIdle = true);

/// <summary>
/// One server's part in choosing the holder of the virtual IP. It needs no quorum: each side of a partition gets a
/// holder, since any server can serve any request. Times are monotonic, from the start of the process.
/// </summary>
/// <param name="Timeout">How long to listen for a holder before claiming the address.</param>
/// <param name="Grace">How long a holder without API or quorum keeps it, as during a restart.</param>
public sealed record VipElection(VipCandidate Self, TimeSpan Timeout, TimeSpan Grace)
{
    /// <summary>After this long a peer counts for <see cref="VipCandidate.Reach"/>.</summary>
    static readonly TimeSpan Settled = ClusterTiming.Stall * 2;

    /// <summary>Well above the three of a takeover, to which servers that don't hear each other would yield in turns.</summary>
    const int SustainedAnnouncements = 8;

    public VipReachability Reachability { get; private init; } = VipReachability.Empty;

    /// <summary>It hears no peer, but another machine keeps announcing the address, so it is not the last survivor.</summary>
    public bool IsDisplaced =>
        Peers.IsEmpty && Announcer.Count >= SustainedAnnouncements && LastStep - Announcer.At < Timeout;

    public ImmutableDictionary<string, VipPeer> Peers { get; private init; } =
        ImmutableDictionary<string, VipPeer>.Empty;

    /// <summary>Whether neighbours may have cached another holder's hardware address.</summary>
    public bool MustAnnounce { get; private init; }

    /// <summary>It holds the address, and lets its connections finish.</summary>
    public bool IsHandingOver => HandoverSince is not null;

    /// <summary>New connections wait during a handover, so it must cost them less than a failover.</summary>
    TimeSpan MaxHandover => Timeout - (ClusterTiming.VipHeartbeat * 2);

    TimeSpan ListensUntil { get; init; } = Timeout;

    TimeSpan LastStep { get; init; }

    TimeSpan? OutrankedSince { get; init; }

    TimeSpan? HandoverSince { get; init; }

    (long Mac, int Count, TimeSpan At) Announcer { get; init; }

    /// <summary>Another machine has announced the address by ARP or NDP.</summary>
    public VipElection HearAnnouncement(long mac, TimeSpan now)
    {
        var continues = now - Announcer.At < Timeout && (mac == Announcer.Mac || IsDisplaced);
        return this with
        {
            Announcer = (mac, continues ? Math.Min(Announcer.Count + 1, SustainedAnnouncements) : 1, now),
        };
    }

    public VipElection Hear(VipCandidate peer, TimeSpan validFor, TimeSpan now)
    {
        var since = Peers.GetValueOrDefault(peer.Name) is { } known && known.Expires > now ? known.Since : now;
        return peer.Name == Self.Name
            ? this
            : this with
            {
                Peers = Peers.SetItem(peer.Name, new(peer, since, now + validFor)),
            };
    }

    public VipElection Step(VipObservation seen, TimeSpan now)
    {
        var peers = Peers.RemoveRange(Peers.Where(each => each.Value.Expires <= now).Select(each => each.Key));
        var others = peers
            .Values.Select(each => each.Candidate)
            .OrderBy(each => each.Name, StringComparer.Ordinal)
            .ToList();
        var self = Self with { Health = seen.Health, Reach = peers.Values.Count(each => now - each.Since >= Settled) };
        var reachability = Reachability.Step([self, .. others], now);
        if (IsDisplaced)
            self = self with { Health = VipHealth.Unable };
        else if (reachability.Unreachable.ContainsKey(self.Name) && self.Health > VipHealth.Leaving)
            self = self with { Health = VipHealth.Leaving };

        // A deaf server can't learn that it is unreachable. It is overruled, and told by announcements.
        var hasDeafPeer = others.Exists(each => each.IsDeaf);
        others.RemoveAll(each => each.IsDeaf && reachability.Unreachable.ContainsKey(each.Name));
        var rival = others.Find(each => each.Holds);
        var standby = new VipElection(self with { Holder = rival?.Name ?? "" }, Timeout, Grace)
        {
            Peers = peers,
            Reachability = reachability,
            Announcer = Announcer,
            LastStep = now,
            ListensUntil = rival is null ? ListensUntil : now,
        };

        // After a stall or a loss of the link, another server probably has the address.
        if (self.Health == VipHealth.Unable || now - LastStep > Timeout || (!seen.HasLink && others.Count == 0))
            return standby with { ListensUntil = now + Timeout };

        var holding = standby with { Self = self with { Holder = self.Name } };
        if (!Self.Holds)
        {
            var hasListened = now >= ListensUntil || others.Count >= seen.KnownPeers;
            var isHeld =
                rival is not null
                || others.Exists(each =>
                    each.Holder != "" && each.Holder != self.Name && !peers.ContainsKey(each.Holder)
                );
            return hasListened && !isHeld && others.TrueForAll(each => Precedes(self, each)) ? holding : standby;
        }

        if (
            others.Exists(each =>
                each.Holds && (each.Reach == self.Reach ? Precedes(each, self) : each.Reach > self.Reach)
            )
        )
            return standby;
        holding = holding with { MustAnnounce = rival is not null || hasDeafPeer || self.Reach > Self.Reach };
        if (others.TrueForAll(each => each.Rank <= self.Rank))
            return holding;

        var outranked = OutrankedSince ?? now;
        var mayRecover = self.Health is VipHealth.NoApi or VipHealth.NoQuorum && now - outranked < Grace;
        if (mayRecover)
            return holding with { OutrankedSince = outranked };
        return (IsHandingOver && seen.IsIdle) || now - HandoverSince >= MaxHandover
            ? standby
            : holding with
            {
                OutrankedSince = outranked,
                HandoverSince = HandoverSince ?? now,
            };
    }

    static bool Precedes(VipCandidate one, VipCandidate other) =>
        one.Rank == other.Rank ? string.CompareOrdinal(one.Name, other.Name) < 0 : one.Rank > other.Rank;
}
