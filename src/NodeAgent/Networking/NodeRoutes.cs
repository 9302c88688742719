using System.Net;
using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Networking.Netlink;
using Orchestrator.NodeAgent.Networking.WireGuard;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Networking;

/// <summary>How the pods of a node on our link are reached, as <see cref="PeerProbe"/> finds.</summary>
enum PeerPath
{
    Direct,

    /// <summary>Still direct, but that fails. Only probes take the tunnel.</summary>
    Standby,
    Tunnel,
}

/// <summary>Routes the ranges of Services and of other nodes' pods. One caller at a time, in the node's namespace.</summary>
sealed class NodeRoutes(string bridge)
{
    const int EthernetMtu = 1500,
        MinIpv6Mtu = 1280;

    readonly Tunnel _tunnel = new(bridge + "x");

    public string TunnelName => _tunnel.Name;

    /// <summary>What a new pod's interface gets.</summary>
    public int Mtu { get; private set; } = EthernetMtu;

    public int Ipv6Mtu { get; private set; } = EthernetMtu;

    /// <summary>The nodes that are reached by VXLAN.</summary>
    public IReadOnlyList<NetworkPeer> Tunnelled { get; private set; } = [];

    /// <summary>A node that is missing is <see cref="PeerPath.Direct"/>. Null before the first <see cref="Set"/>.</summary>
    public IReadOnlyDictionary<NetworkPeer, PeerPath>? Paths { get; set; }

    /// <summary>What another program has of the things that the pod network needs.</summary>
    public string? Conflict { get; private set; }

    /// <returns>A sentence for each route that the kernel rejects.</returns>
    public List<string> Set(ClusterNetwork network, WireGuardMesh? mesh, IPAddress? bindAddress)
    {
        using NetlinkSocket socket = new();
        var (routes, links, conflicts) = (new Routes(socket), new Links(socket), new RangeConflicts());
        var (present, device) = (routes.List(), links.Index(bridge));
        List<string> problems = [];
        HashSet<AddressRange> routed = [];
        string? tunnelProblem = null;

        // A restart must not go back to a route that carries nothing.
        Paths ??= network
            .Others.Where(peer => present.Contains(new(peer.PodRange, peer.PodRange.First)))
            .Distinct()
            .ToDictionary(peer => peer, _ => PeerPath.Tunnel);

        // Services are routed by the bridge, so that the node's own connections get an address that all pods can reach.
        List<Route> ranges = [new(network.ClusterRange), new(new(ServiceNetwork.Range), Interface: device)];
        if (network.Ipv6 is { } plan)
            ranges.AddRange([new(new(plan.Prefix)), new(new(plan.Services), Interface: device)]);
        ranges.RemoveAll(route => conflicts.Covers(route.To));
        ranges.ForEach(Add);
        new RoutingRules(socket).Set(ranges.Select(route => route.To).Where(range => !conflicts.With(range).Any()));

        if (network.Mesh is { Encrypts: true } view)
        {
            (Mtu, Ipv6Mtu, Tunnelled) = (mesh?.Mtu ?? Mtu, mesh?.Mtu ?? Mtu, []);
            foreach (var route in mesh?.Reach(links, network.OwnRange, view) ?? [])
                Add(route);
            links.Delete(_tunnel.Name);
        }
        else
            AddUnencrypted();

        foreach (var stale in routes.List().Where(route => !routed.Contains(route.To)))
            routes.Delete(stale);
        Conflict = tunnelProblem
            ?? (
                from peer in network.Peers
                from route in conflicts.With(peer.PodRange)
                select $"the route {route} overlaps the pod CIDR of {peer.Name}"
            ).FirstOrDefault();
        return problems;

        void AddUnencrypted()
        {
            Tunnelled =
            [
                .. network.Others.Where(peer =>
                    network.TunnelsAll || PathOf(peer) == PeerPath.Tunnel || !TryAddDirect(peer)
                ),
            ];
            var own = bindAddress ?? network.OwnAddress;
            var linkMtu = own is null ? null : links.MtuAt(own);
            var uplink = linkMtu is <= ushort.MaxValue ? linkMtu.Value : EthernetMtu; // not the loopback's

            // Below IPv6's minimum, the tunnel's packets are fragmented instead.
            Ipv6Mtu = Math.Max(uplink - Tunnel.HeadBytes, network.Ipv6 is null ? 0 : MinIpv6Mtu);
            Mtu = Tunnelled.Count > 0 ? Ipv6Mtu : Math.Max(uplink, Ipv6Mtu);
            var standby = network.Others.Where(peer => PathOf(peer) == PeerPath.Standby).Except(Tunnelled);
            try
            {
                foreach (
                    var route in _tunnel.Reach(
                        socket,
                        network,
                        Tunnelled,
                        [.. standby],
                        linkMtu is null ? null : own,
                        Ipv6Mtu
                    )
                )
                    Add(route);
            }
            catch (SyscallException taken) when (taken.Errno == Errno.Eaddrinuse)
            {
                tunnelProblem = Tunnel.PortTaken;
            }
        }

        PeerPath PathOf(NetworkPeer peer) => network.TunnelFallback ? Paths.GetValueOrDefault(peer) : PeerPath.Direct;

        // False if the kernel sees no link that is shared with it.
        bool TryAddDirect(NetworkPeer peer) =>
            TryAdd(new(peer.PodRange, peer.Address), Errno.Enetunreach, Errno.Ehostunreach);

        void Add(Route route) => TryAdd(route);

        bool TryAdd(Route route, params int[] expected)
        {
            if (conflicts.With(route.To).Any(other => other.To == route.To && other.Table == Routes.MainTable))
                return true; // it would be replaced
            var errno = routes.TrySet(route);
            if (errno == 0)
                routed.Add(route.To);
            else if (!expected.Contains(errno))
                problems.Add(new SyscallException("rtnetlink", errno, $"route {route.To} via {route.Gateway}").Message);
            return !expected.Contains(errno);
        }
    }

    /// <returns>The ranges that were routed.</returns>
    public List<AddressRange> Remove()
    {
        using NetlinkSocket socket = new();
        Routes routes = new(socket);
        var present = routes.List().ToList();
        present.ForEach(routes.Delete);
        new RoutingRules(socket).Set([]);
        new Links(socket).Delete(_tunnel.Name);
        return present.ConvertAll(route => route.To);
    }
}
