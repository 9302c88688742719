using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;

namespace Orchestrator.NodeAgent.Networking;

/// <summary>
/// Finds the nodes whose pods this node's pods can't reach. A probe goes from bridge to bridge, so it has pod addresses
/// and takes the pods' route. The other kernel responds, whatever its agent does.
/// Where a direct route fails, both nodes open the tunnel for probes, and move to it once it is seen to work. So a node
/// that is down, or of an earlier release, keeps its route.
/// </summary>
sealed partial class PeerProbe(
    NetworkNamespace home,
    Func<ClusterNetwork?> current,
    NodeNetwork routes,
    TimeProvider time,
    ILogger log
)
{
    public const int FailureThreshold = 3;

    /// <summary>A round probes so many nodes in rotation, and at most as many that have failed before.</summary>
    const int BatchSize = 16;

    const int DnsPort = 53;

    /// <summary>So many failures, which a reboot seldom takes, make us try the direct route again.</summary>
    const int MaxTunnelFailures = 24;

    static readonly TimeSpan Period = TimeSpan.FromSeconds(5),
        Timeout = TimeSpan.FromSeconds(1);

    /// <summary>RFC 792: type, code, checksum, identifier, sequence number.</summary>
    static readonly byte[] EchoRequest = [8, 0, 0xf7, 0xfe, 0, 1, 0, 0];

    Dictionary<NetworkPeer, int> _failures = [];
    HashSet<NetworkPeer> _probed = [];
    int _round;

    public IReadOnlyList<UnreachablePeer> Unreachable { get; private set; } = [];

    public async Task RunAsync(CancellationToken cancel)
    {
        using PeriodicTimer timer = new(Period, time);
        Task? tick = null;
        for (string? logged = null; ; )
        {
            tick = tick is { IsCompleted: false } ? tick : timer.WaitForNextTickAsync(cancel).AsTask();
            if (await Task.WhenAny(tick, routes.Changed) != tick)
                await Task.Delay(Timeout, time, cancel); // for a new node to set its routes
            cancel.ThrowIfCancellationRequested();
            try
            {
                if (await ProbeAsync(cancel))
                    await ProbeAsync(cancel);
            }
            catch (Exception e) when (e is SocketException or IOException)
            {
                if (logged != e.Message)
                    LogFailed(log, e.Message);
                logged = e.Message;
            }
        }
    }

    /// <returns>Whether a route has changed.</returns>
    public async Task<bool> ProbeAsync(CancellationToken cancel)
    {
        if (current() is not { } network)
            return false;
        var batches = network.Others.Chunk(BatchSize).DefaultIfEmpty([]).ToList();
        _failures = _failures.IntersectBy(network.Others, each => each.Key).ToDictionary();
        var suspects = _failures.OrderBy(each => each.Value).Select(each => each.Key).Take(BatchSize);
        var relay = network.Others.Where(peer => peer.Name == routes.Mesh?.Relay);
        var peers = batches[_round++ % batches.Count]
            .Union(suspects)
            .Union(relay)
            .Union(network.Others.Except(_probed))
            .ToList();
        _probed = [.. network.Others];
        var results = await Task.WhenAll(peers.Select(peer => ProbeAsync(network, peer, cancel)));
        var changes = peers
            .Zip(results.Select(each => each.Path))
            .Where(each => each.Second != routes.PathTo(each.First))
            .ToDictionary();
        foreach (var (peer, (responds, _)) in peers.Zip(results))
        {
            if (responds)
                _failures.Remove(peer);
            else
                _failures[peer] = _failures.GetValueOrDefault(peer) + 1;
        }

        Unreachable =
        [
            .. _failures
                .Where(each => each.Value >= FailureThreshold)
                .Select(each => new UnreachablePeer
                {
                    Name = each.Key.Name,
                    Tunnelled = routes.Tunnelled.Contains(each.Key),
                }),
        ];
        if (changes.Count > 0)
            routes.Reroute(changes);
        foreach (var (peer, _) in changes.Where(each => each.Value == PeerPath.Tunnel))
            LogFallback(log, peer.Name);
        return changes.Count > 0;
    }

    async Task<(bool Responds, PeerPath Path)> ProbeAsync(
        ClusterNetwork network,
        NetworkPeer peer,
        CancellationToken cancel
    )
    {
        var path = routes.PathTo(peer);
        var hasChoice =
            network is { TunnelFallback: true, Mesh: not { Encrypts: true } }
            && (path == PeerPath.Tunnel || !routes.Tunnelled.Contains(peer));

        // The tunnel first: if an outage ends in between, the direct route is seen to work.
        var tunnelWorks =
            hasChoice
            && path == PeerPath.Standby
            && routes.TunnelIndex is not null
            && await ResponseAsync(network.OwnRange.First, peer.PodRange.First, cancel) is not null;
        var arrival = await ResponseAsync(network.OwnRange.At(1), peer.PodRange.At(1), cancel);
        var next = (path, arrival) switch
        {
            _ when !hasChoice => PeerPath.Direct,
            (PeerPath.Tunnel, null) when _failures.GetValueOrDefault(peer) >= MaxTunnelFailures => PeerPath.Standby,
            (PeerPath.Tunnel, _) => PeerPath.Tunnel,
            (_, null) => tunnelWorks ? PeerPath.Tunnel : PeerPath.Standby,
            (PeerPath.Standby, _) when arrival == routes.TunnelIndex => PeerPath.Tunnel, // only its direction is dropped
            _ => PeerPath.Direct,
        };
        return (arrival is not null || tunnelWorks, next);
    }

    /// <summary>A host that drops pings still has to let pods reach its DNS server.</summary>
    /// <returns>The interface by which the response came, or 0 if that is unknown; null without a response.</returns>
    async Task<int?> ResponseAsync(IPAddress from, IPAddress to, CancellationToken cancel) =>
        await TryAsync(from, to, ProtocolType.Icmp, cancel) ?? await TryAsync(from, to, ProtocolType.Tcp, cancel);

    async Task<int?> TryAsync(IPAddress from, IPAddress to, ProtocolType protocol, CancellationToken cancel)
    {
        var type = protocol == ProtocolType.Icmp ? SocketType.Raw : SocketType.Stream;
        using var socket = home.Run(() => new Socket(AddressFamily.InterNetwork, type, protocol));
        socket.Bind(new IPEndPoint(from, 0));
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(Timeout);
        try
        {
            await socket.ConnectAsync(new IPEndPoint(to, DnsPort), limit.Token);
            return protocol == ProtocolType.Icmp ? await PingAsync(socket, limit.Token) : 0;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            return
                protocol == ProtocolType.Tcp && e is SocketException { SocketErrorCode: SocketError.ConnectionRefused }
                ? 0
                : null;
        }
    }

    // The socket gets all ICMP from the peer, its own probes too, behind the IP header. Type 0 is an echo reply.
    static async Task<int> PingAsync(Socket socket, CancellationToken cancel)
    {
        var packet = new byte[128];
        socket.SetSocketOption(SocketOptionLevel.IP, SocketOptionName.PacketInformation, true);
        await socket.SendAsync(EchoRequest, cancel);
        while (true)
        {
            var received = await socket.ReceiveMessageFromAsync(packet, new IPEndPoint(IPAddress.Any, 0), cancel);
            if (packet[(packet[0] & 0xf) * 4] == 0)
                return received.PacketInformation.Interface;
        }
    }

    [LoggerMessage(8190, LogLevel.Information, "the direct route to the pods of {Node} carries nothing; using VXLAN")]
    private static partial void LogFallback(ILogger log, string node);

    [LoggerMessage(8102, LogLevel.Warning, "failed to probe the pod networks of other nodes; will retry: {Problem}")]
    private static partial void LogFailed(ILogger log, string problem);
}
