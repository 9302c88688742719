using System.Net;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Networking.Firewall;
using Orchestrator.NodeAgent.Networking.Netlink;
using Orchestrator.NodeAgent.Networking.WireGuard;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Networking;

/// <summary>Another node: its name, its address, and the range its pods have.</summary>
public sealed record NetworkPeer(string Name, IPAddress Address, AddressRange PodRange);

/// <summary>What the control plane says of the network: everyone's ranges, and which is ours.</summary>
/// <param name="Ipv6">The IPv6 addresses beside them; null in a cluster of IPv4 alone.</param>
/// <param name="TunnelsAll">All other nodes are reached by the tunnel: the link between them may drop what pods send by a plain route.</param>
public sealed record ClusterNetwork(AddressRange ClusterRange, AddressRange OwnRange, IReadOnlyList<NetworkPeer> Peers, Ipv6Plan? Ipv6 = null, bool TunnelsAll = false)
{
    /// <summary>Null in a cluster without WireGuard.</summary>
    public MeshView? Mesh { get; init; }

    /// <summary>A node on our link is reached by the tunnel if its direct route carries nothing.</summary>
    public bool TunnelFallback { get; init; }

    /// <summary>The address that the others reach this node at; null while it is not among the nodes.</summary>
    public IPAddress? OwnAddress => Peers.FirstOrDefault(peer => peer.PodRange == OwnRange)?.Address;

    /// <summary>The other nodes.</summary>
    public IEnumerable<NetworkPeer> Others => Peers.Where(peer => peer.PodRange != OwnRange);

    /// <summary>The IPv6 range of the node with this range; null in a cluster of IPv4 alone.</summary>
    public AddressRange? Ipv6RangeOf(AddressRange podRange) => Ipv6 is { } plan ? new AddressRange(plan.RangeOf(podRange.ToNetwork())) : null;
}

/// <summary>A pod's addresses.</summary>
/// <param name="Ipv6">Null for a pod with one of IPv4 alone.</param>
public sealed record PodAddresses(IPAddress Ipv4, IPAddress? Ipv6 = null);

/// <summary>
/// The node's side of the pod network: a bridge, a veth pair and an address per pod, routes to the other nodes where a link is shared and a
/// tunnel where none is or where it is asked for, an unreachable route for the rest of the pods' range, masquerading for what leaves it. Every call converges.
/// </summary>
sealed class NodeNetwork(NetworkNamespace home, AddressPool addresses, string bridgeName)
{
    public const string DefaultBridge = "orch0";
    public const string TestServer = "ovtest-server", TestClient = "ovtest-client";

    const string PodInterface = "eth0";
    const string Loopback = "lo";
    const int InterfaceNameHash = 6;

    static readonly AddressRange LinkLocal = new(IPAddress.Parse("fe80::"), 64);

    readonly Lock _lock = new();
    readonly NodeRoutes _routes = new(bridgeName);
    readonly HostFirewall _firewall = new(home);
    TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    ClusterNetwork? _network;
    AddressRange? _ipv6;
    bool _hasGrouped;

    public Firewalld Firewalld { get; init; } = new();

    /// <summary>Keeps what a reset restores; null for nothing.</summary>
    public string? RunDirectory { get; init; }

    /// <summary>Without one, an encrypted network reaches no other node.</summary>
    public WireGuardMesh? Mesh { get; init; }

    /// <inheritdoc cref="NodeAgentOptions.BindAddress"/>
    public IPAddress? BindAddress { get; init; }

    /// <summary>The nodes that are reached by VXLAN.</summary>
    public IReadOnlyList<NetworkPeer> Tunnelled => _routes.Tunnelled;

    public int? TunnelIndex => home.WithLinks(links => links.Find(_routes.TunnelName));

    /// <inheritdoc cref="NodeRoutes.Conflict"/>
    public string? Conflict => _routes.Conflict;

    /// <summary>Completes when the nodes have changed.</summary>
    public Task Changed => _changed.Task;

    public PeerPath PathTo(NetworkPeer peer) => _routes.Paths?.GetValueOrDefault(peer) ?? PeerPath.Direct;

    /// <exception cref="IOException">The kernel rejects a route.</exception>
    public void Reroute(IReadOnlyDictionary<NetworkPeer, PeerPath> changes)
    {
        lock (_lock)
        {
            if (_network is not { } network) return;
            _routes.Paths = network.Others.Distinct().ToDictionary(peer => peer, peer => changes.GetValueOrDefault(peer, PathTo(peer)));
            if (home.Run(() => _routes.Set(network, Mesh, BindAddress)) is [var problem, ..]) throw new IOException(problem);
        }
    }

    /// <summary>
    /// Makes bridge, routes, forwarding and masquerading what they should be. Hands back a sentence for each route that
    /// the kernel refuses, because one node's bad address must not cost the others theirs.
    /// </summary>
    /// <param name="force">False to leave the tables of the packet filter as they are while they stand.</param>
    /// <exception cref="IOException">The kernel refuses more than a route.</exception>
    public async Task<IReadOnlyList<string>> ConfigureAsync(ClusterNetwork network, CancellationToken cancel, bool force = true)
    {
        List<string> problems = [];
        if (network.Ipv6 is not null && !Ipv6.IsThere)
        {
            problems.Add("this machine's kernel has no IPv6, so its pods have only IPv4 addresses");
            network = network with { Ipv6 = null };
        }

        if (Mesh is not null) await Mesh.ConfigureAsync(network, bridgeName, force, cancel);

        // Before the tunnel exists, because its filter is among these.
        if (force || !Masquerade.Stands(home, network))
        {
            try
            {
                await PodLinks.SetAsync(home, Mac(network.OwnRange.At(1)), cancel);
            }
            catch (IOException e)
            {
                problems.Add($"pods of this node can bypass network policies at layer 2: {e.Message}");
            }

            await Masquerade.SetAsync(home, network, bridgeName, BindAddress, cancel); // last, because it tells whether both stand
        }

        if (Forwarding is { } forwarding) await forwarding.SaveAsync(network.Ipv6 is not null, cancel);
        lock (_lock)
        {
            home.Run(() =>
            {
                KernelSetting.Write("/proc/sys/net/ipv4/ip_forward", "1");
                using NetlinkSocket socket = new();
                Links links = new(socket);
                links.SetUp(links.Index(Loopback));
                var bridge = links.MakeBridge(bridgeName, Mac(network.OwnRange.At(1)));
                links.AddAddress(bridge, network.OwnRange, network.OwnRange.At(1));
                links.SetUp(bridge);
                KernelSetting.Write($"/proc/sys/net/ipv4/conf/{bridgeName}/send_redirects", "0");
                if (Ipv6.IsThere) Ipv6.Distrust(bridgeName);
                if (!_hasGrouped) Group(links);
                _hasGrouped = true;
                _ipv6 = network.Ipv6RangeOf(network.OwnRange);
                if (_ipv6 is not null)
                {
                    Ipv6.Forward();
                    Ipv6.Enable(bridgeName);
                    links.AddAddress(bridge, _ipv6, _ipv6.At(1));
                    // Forwarding needs a link-local source for neighbor solicitations, and the automatic one is
                    // tentative for up to three seconds after the first pod is attached.
                    links.AddAddress(bridge, LinkLocal, LinkLocal.At(1));
                }

                problems.AddRange(_routes.Set(_network = network, Mesh, BindAddress));
            });
        }

        if (force) Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        try
        {
            await OpenFirewallAsync(network, cancel);
        }
        catch (IOException e) when (force) // the periodic resync reports exceptions only
        {
            problems.Add(e.Message);
        }

        return problems;
    }

    /// <summary>Gives a pod its addresses and connects it. Already connected: nothing changes.</summary>
    public PodAddresses Attach(
        string podUid,
        PodNamespaces namespaces,
        AddressRange range,
        Bandwidth? bandwidth = null,
        string? lineage = null
    ) => Connect(InterfaceName(podUid), namespaces.Network, range, addresses.Take(range, podUid, lineage), bandwidth);

    /// <summary>Connects a namespace that ends with the agent, as a pod is connected.</summary>
    /// <param name="name">Of its interface on the node.</param>
    public IPAddress AttachTransient(string name, string network, AddressRange range, IPAddress preferred) =>
        Connect(name, network, range, addresses.Reserve(range, name, preferred), bandwidth: null).Ipv4;

    /// <summary>A closing connection can keep such a namespace, and its interface, for minutes.</summary>
    public void DetachTransient() => home.Run(() =>
    {
        using NetlinkSocket socket = new();
        new Links(socket).Delete(TestServer);
        new Links(socket).Delete(TestClient);
    });

    public bool IsFree(IPAddress address) => addresses.IsFree(address);

    /// <summary>What a new pod's interface gets.</summary>
    public int Mtu => _routes.Mtu;

    PodAddresses Connect(string veth, string network, AddressRange range, IPAddress address, Bandwidth? bandwidth)
    {
        lock (_lock)
        {
            // The number is the same in both, so that it is held, rests and is free in both at once.
            var ipv6 = _ipv6?.At(range.OffsetOf(address)!.Value); // it is in the range that it was taken from
            using var pod = NetworkNamespace.Open(network);
            home.Run(() =>
            {
                using NetlinkSocket socket = new();
                Links links = new(socket);
                var hasEnd = links.Find(veth) is not null;
                if (!hasEnd || !HasInterface(network))
                {
                    // An end left from a run that died belongs to a namespace that is gone.
                    if (hasEnd) links.Delete(veth);
                    links.MakePair(veth, links.Index(bridgeName), PodInterface, Mac(address), Mtu, pod);
                }

                var end = links.Index(veth);
                links.SetHairpin(end);
                links.SetGroup(end, PodLinks.Group);
                if (Ipv6.IsThere) Ipv6.Disable(veth); // the bridge speaks for its ports
                Ipv6.Distrust(bridgeName); // it forgets its IPv6 settings while a port's MTU is below 1280
                links.SetUp(end);
                // What the node's end sends is what the pod receives.
                if (bandwidth?.Ingress is { } received) new Shaping(socket).Limit(end, received);
            });
            new NetworkNamespace(network).Run(() =>
            {
                using NetlinkSocket socket = new();
                Links links = new(socket);
                links.SetUp(links.Index(Loopback));
                var device = links.Index(PodInterface);
                // On a network of its own, so that what it sends passes the node even to its neighbours: an answer to a connection that went through a
                // service has to find its way back.
                links.AddAddress(device, AddressRange.Only(address), address);
                links.SetUp(device);
                if (bandwidth?.Egress is { } sent) new Shaping(socket).Limit(device, sent);
                KernelSetting.Write("/proc/sys/net/ipv4/conf/all/accept_redirects", "0");
                KernelSetting.Write($"/proc/sys/net/ipv4/conf/{PodInterface}/accept_redirects", "0");
                Routes routes = new(socket);
                routes.Set(new Route(AddressRange.Only(range.At(1)), Interface: device));
                routes.Set(new Route(new AddressRange(IPAddress.Any, 0), range.At(1)));
                if (Ipv6.IsThere) Ipv6.Distrust(PodInterface);
                if (_ipv6 is null || ipv6 is null) return;
                Ipv6.Enable(PodInterface);
                links.AddAddress(device, AddressRange.Only(ipv6), ipv6);
                routes.Set(new Route(AddressRange.Only(_ipv6.At(1)), Interface: device));
                routes.Set(new Route(new AddressRange(IPAddress.IPv6Any, 0), _ipv6.At(1), Mtu: _routes.Ipv6Mtu));
            });
            return new PodAddresses(address, ipv6);
        }
    }

    /// <summary>Disconnects a pod. Its address rests until it is released. Not connected is fine.</summary>
    public void Detach(string podUid)
    {
        lock (_lock)
        {
            home.Run(() =>
            {
                using NetlinkSocket socket = new();
                new Links(socket).Delete(InterfaceName(podUid));
            });
            addresses.Rest(podUid);
        }
    }

    /// <summary>The pods whose addresses rest.</summary>
    public IReadOnlyList<string> Resting() => addresses.Resting();

    /// <inheritdoc cref="AddressPool.AnyRestingAsync"/>
    public Task AnyRestingAsync(CancellationToken cancel) => addresses.AnyRestingAsync(cancel);

    /// <summary>Lets the address of a pod that is gone be given to another one.</summary>
    public void Release(string podUid) => addresses.Release(podUid);

    /// <summary>Takes down everything this made.</summary>
    public async Task CleanUpAsync(CancellationToken cancel)
    {
        DetachTransient();
        var routed = home.Run(_routes.Remove); // the pod ranges are among them
        home.Run(() =>
        {
            using NetlinkSocket socket = new();
            new Links(socket).Delete(bridgeName);
        });
        new WireGuardDevice(home).Remove();
        await CleartextGuard.RemoveAsync(home, cancel);
        await Masquerade.RemoveAsync(home, cancel);
        await _firewall.RemoveAsync(cancel);
        await new PacketTrace(home).RemoveLeftoversAsync(cancel);
        await PodLinks.RemoveAsync(home, cancel);
        var tables = await _firewall.Reader.ReadAsync(cancel);
        await Firewalld.DistrustAsync(tables, routed, cancel);
        await Firewalld.RemoveBridgeAsync(tables, bridgeName, cancel);
        if (Forwarding is { } forwarding) await forwarding.RestoreAsync(cancel);
    }

    /// <summary>The name of a pod's interface on the node: at most 15 characters, so a hash of its uid.</summary>
    public static string InterfaceName(string podUid) =>
        "ov" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(podUid)).AsSpan(0, InterfaceNameHash));

    static bool HasInterface(string network) => new NetworkNamespace(network).Run(static () =>
    {
        using NetlinkSocket socket = new();
        return new Links(socket).Find(PodInterface) is not null;
    });

    // Those that an agent before this one has connected, which may have known no groups.
    void Group(Links links)
    {
        foreach (var veth in addresses.Owners().Select(InterfaceName))
        {
            if (links.Find(veth) is { } index) links.SetGroup(index, PodLinks.Group);
        }
    }

    ForwardingSettings? Forwarding => RunDirectory is null ? null : new(home, _firewall.Reader, RunDirectory);

    async Task OpenFirewallAsync(ClusterNetwork network, CancellationToken cancel)
    {
        AddressRange[] ranges = network.Ipv6 is { } plan ? [network.ClusterRange, new(plan.Prefix)] : [network.ClusterRange];
        await _firewall.AllowAsync(ranges, bridgeName, cancel);
        var tables = await _firewall.Reader.ReadAsync(cancel);
        await Firewalld.TrustAsync(tables, ranges, cancel);
        await Firewalld.AddBridgeAsync(tables, bridgeName, () => home.WithLinks(Uplink), cancel);

        string Uplink(Links links) => (BindAddress ?? network.OwnAddress) is { } own && links.IndexAt(own) is { } index ? links.NameOf(index) : "";
    }

    // Locally administered, and made of the address: a reused address keeps its neighbours' caches right.
    static byte[] Mac(IPAddress address) => [0x02, 0x4f, .. address.GetAddressBytes()];
}
