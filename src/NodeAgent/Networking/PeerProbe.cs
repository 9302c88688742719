using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;

namespace Orchestrator.NodeAgent.Networking;

/// <summary>
/// Finds the nodes whose pods this node's pods can't reach. A probe goes from bridge to bridge, so it has pod addresses
/// and takes the pods' route. The other kernel responds, whatever its agent does.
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

    static readonly TimeSpan Period = TimeSpan.FromSeconds(5),
        Timeout = TimeSpan.FromSeconds(1);

    /// <summary>RFC 792: type, code, checksum, identifier, sequence number.</summary>
    static readonly byte[] EchoRequest = [8, 0, 0xf7, 0xfe, 0, 1, 0, 0];

    Dictionary<NetworkPeer, int> _failures = [];
    int _round;

    public IReadOnlyList<UnreachablePeer> Unreachable { get; private set; } = [];

    public async Task RunAsync(CancellationToken cancel)
    {
        using PeriodicTimer timer = new(Period, time);
        for (string? logged = null; await timer.WaitForNextTickAsync(cancel); )
        {
            try
            {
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

    public async Task ProbeAsync(CancellationToken cancel)
    {
        if (current() is not { } network)
            return;
        var batches = network.Others.Chunk(BatchSize).DefaultIfEmpty([]).ToList();
        _failures = _failures.IntersectBy(network.Others, each => each.Key).ToDictionary();
        var suspects = _failures.OrderBy(each => each.Value).Select(each => each.Key).Take(BatchSize);
        var relay = network.Others.Where(peer => peer.Name == routes.Mesh?.Relay);
        var peers = batches[_round++ % batches.Count].Union(suspects).Union(relay).ToList();
        var results = await Task.WhenAll(
            peers.Select(peer => RespondsAsync(network.OwnRange.At(1), peer.PodRange.At(1), cancel))
        );
        foreach (var (peer, responds) in peers.Zip(results))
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
    }

    // A host that drops pings still has to let pods reach its DNS server.
    async Task<bool> RespondsAsync(IPAddress from, IPAddress to, CancellationToken cancel) =>
        await TryAsync(from, to, ProtocolType.Icmp, cancel) || await TryAsync(from, to, ProtocolType.Tcp, cancel);

    async Task<bool> TryAsync(IPAddress from, IPAddress to, ProtocolType protocol, CancellationToken cancel)
    {
        var type = protocol == ProtocolType.Icmp ? SocketType.Raw : SocketType.Stream;
        using var socket = home.Run(() => new Socket(AddressFamily.InterNetwork, type, protocol));
        socket.Bind(new IPEndPoint(from, 0));
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(Timeout);
        try
        {
            await socket.ConnectAsync(new IPEndPoint(to, DnsPort), limit.Token);
            if (protocol == ProtocolType.Icmp)
                await PingAsync(socket, limit.Token);
            return true;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            return protocol == ProtocolType.Tcp
                && e is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
        }
    }

    // The socket gets all ICMP from the peer, its own probes too, behind the IP header. Type 0 is an echo reply.
    static async Task PingAsync(Socket socket, CancellationToken cancel)
    {
        var packet = new byte[128];
        await socket.SendAsync(EchoRequest, cancel);
        do
        {
            await socket.ReceiveAsync(packet, cancel);
        } while (packet[(packet[0] & 0xf) * 4] != 0);
    }

    [LoggerMessage(8102, LogLevel.Warning, "failed to probe the pod networks of other nodes; will retry: {Problem}")]
    private static partial void LogFailed(ILogger log, string problem);
}
