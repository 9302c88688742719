using System.Collections.Concurrent;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Orchestrator.Contracts.Dialing;
using Orchestrator.Ingress.Listeners;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress.Forwarding;

/// <summary>
/// Makes every connection to a backend, and closes those whose machine has stopped acknowledging, so that their
/// requests fail over. TCP_USER_TIMEOUT alone can't be that short: it also ends a connection to a pod that merely
/// reads slowly. Source: tcp(7).
/// </summary>
sealed class PodSockets : IDisposable
{
    public static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Unacknowledged retransmissions or probes in a row: about 6 s, or 2 s once the pod has left the table.</summary>
    const int MaxRetransmissions = 5;
    const int MaxRetransmissionsWithdrawn = 3;

    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);
    static readonly TimeSpan OwnAddressesMaxAge = TimeSpan.FromSeconds(30);

    readonly ConcurrentDictionary<Socket, Watch> _open = new();
    readonly RouteConfigProvider _routes;
    readonly int[] _publicPorts;
    readonly TimeProvider _time;
    readonly ITimer _timer;
    readonly Lock _arming = new();
    bool _isArmed;
    volatile Tuple<IPAddress[], long>? _own;

    public PodSockets(RouteConfigProvider routes, IngressOptions options, TimeProvider time)
    {
        (_routes, _time) = (routes, time);
        _publicPorts = [80, 443, options.Endpoint.Port, options.TlsEndpoint?.Port ?? 443];
        _timer = time.CreateTimer(_ => Check(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>To an address of the table.</summary>
    public async ValueTask<Socket> ConnectAsync(IPEndPoint pod, CancellationToken cancel)
    {
        var socket = OpenSocket(pod.AddressFamily);
        try
        {
            await socket.ConnectAsync(pod, cancel);
            return Watched(socket, pod);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>To an address of the table, or to a name, whose addresses <see cref="DialPolicy"/> checks.</summary>
    /// <param name="allowed">For a host that a user wrote, the granted ranges with commas between; null for a pod.</param>
    public async ValueTask<Socket> ConnectAsync(DnsEndPoint target, string? allowed, CancellationToken cancel)
    {
        if (IPAddress.TryParse(target.Host, out var literal) && allowed is null)
            return await ConnectAsync(new IPEndPoint(literal, target.Port), cancel);
        DialPolicy policy = new(_routes.Latest, OwnAddresses(), _publicPorts);
        Dialer dialer = new()
        {
            OpenSocket = OpenSocket,
            Guard = (_, address) =>
                policy.Refusal(address, target.Port, allowed ?? "") is { } what
                    ? $"{target.Host} leads to {what} ({address}), which needs the namespace's annotation ingress.orchestrator/allowed-upstreams"
                    : null,
        };
        var (socket, peer) = await dialer.ConnectAsync(new(target.Host, target.Port), cancel);
        return Watched(socket, peer);
    }

    public void Dispose() => _timer.Dispose();

    static Socket OpenSocket(AddressFamily family)
    {
        var socket = Dialer.Direct.OpenSocket(family);
        TcpKeepAlive.AskPod(socket);
        return socket;
    }

    Socket Watched(Socket socket, IPEndPoint peer)
    {
        _open[socket] = new Watch(peer.ToString(), _routes.Addresses.Contains(peer.ToString()));
        UpdateTimer();
        return socket;
    }

    static bool IsSilent(Socket socket, int limit)
    {
        const int Tcp = 6;
        const int TcpInfo = 11;
        Span<byte> info = stackalloc byte[4]; // tcpi_state, tcpi_ca_state, tcpi_retransmits, tcpi_probes
        socket.GetRawSocketOption(Tcp, TcpInfo, info);
        return info[2] >= limit || info[3] >= limit;
    }

    // A machine that only runs an ingress is no Node, so the table lacks its addresses.
    IPAddress[] OwnAddresses()
    {
        if (_own is var (known, read) && _time.GetElapsedTime(read) < OwnAddressesMaxAge)
            return known;
        IPAddress[] addresses =
        [
            .. NetworkInterface
                .GetAllNetworkInterfaces()
                .SelectMany(each => each.GetIPProperties().UnicastAddresses)
                .Select(each => each.Address),
        ];
        _own = new(addresses, _time.GetTimestamp());
        return addresses;
    }

    void Check()
    {
        var addresses = _routes.Addresses;
        foreach (var (socket, watch) in _open)
        {
            if (socket.SafeHandle.IsClosed)
            {
                _open.TryRemove(socket, out _);
                continue;
            }

            try
            {
                if (watch is { WasListed: true, IsWithdrawn: false } && !addresses.Contains(watch.Address))
                {
                    // A request that waits for its response sends nothing that could go unacknowledged.
                    TcpKeepAlive.ProbeOften(socket);
                    watch.IsWithdrawn = true;
                }

                if (IsSilent(socket, watch.IsWithdrawn ? MaxRetransmissionsWithdrawn : MaxRetransmissions))
                    socket.Close(0);
            }
            catch (Exception closed) when (closed is ObjectDisposedException or SocketException)
            {
                _open.TryRemove(socket, out _);
            }
        }

        UpdateTimer();
    }

    // It runs only while there are connections.
    void UpdateTimer()
    {
        lock (_arming)
        {
            if (_isArmed != _open.IsEmpty)
                return;
            _isArmed = !_isArmed;
            var period = _isArmed ? Interval : Timeout.InfiniteTimeSpan;
            _timer.Change(period, period);
        }
    }

    sealed record Watch(string Address, bool WasListed)
    {
        public bool IsWithdrawn { get; set; }
    }
}
