using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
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
    static readonly IPNetwork LinkLocal = IPNetwork.Parse("169.254.0.0/16");

    readonly ConcurrentDictionary<Socket, Watch> _open = new();
    readonly RouteConfigProvider _routes;
    readonly bool _allowsLocal;
    readonly ITimer _timer;

    public PodSockets(RouteConfigProvider routes, IngressOptions options, TimeProvider time)
    {
        (_routes, _allowsLocal) = (routes, options.AllowsLocalNames);
        _timer = time.CreateTimer(_ => Check(), null, Interval, Interval);
    }

    /// <summary>To an address of the table.</summary>
    public async ValueTask<Socket> ConnectAsync(IPEndPoint pod, CancellationToken cancel)
    {
        Socket socket = new(pod.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            TcpKeepAlive.AskPod(socket);
            await socket.ConnectAsync(pod, cancel);
            _open[socket] = new Watch(pod.ToString(), _routes.Addresses.Contains(pod.ToString()));
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>To an address of the table, or to a name, which must not lead to this machine's loopback or link.</summary>
    /// <param name="isListed">The host is that of a destination, and not from a URL that a user wrote.</param>
    public async ValueTask<Socket> ConnectAsync(DnsEndPoint target, bool isListed, CancellationToken cancel)
    {
        if (isListed && IPAddress.TryParse(target.Host, out var listed))
            return await ConnectAsync(new IPEndPoint(listed, target.Port), cancel);
        SocketException failure = new(
            (int)SocketError.AccessDenied,
            $"{target.Host} is a loopback or link-local address"
        );
        foreach (var address in (await Dns.GetHostAddressesAsync(target.Host, cancel)).Where(MayBeNamed))
        {
            try
            {
                return await ConnectAsync(new IPEndPoint(address, target.Port), cancel);
            }
            catch (SocketException refused)
            {
                failure = refused;
            }
        }

        throw failure;
    }

    public void Dispose() => _timer.Dispose();

    static bool IsSilent(Socket socket, int limit)
    {
        const int Tcp = 6;
        const int TcpInfo = 11;
        Span<byte> info = stackalloc byte[4]; // tcpi_state, tcpi_ca_state, tcpi_retransmits, tcpi_probes
        socket.GetRawSocketOption(Tcp, TcpInfo, info);
        return info[2] >= limit || info[3] >= limit;
    }

    // There are the node's own services, and a cloud's metadata with its credentials.
    bool MayBeNamed(IPAddress address)
    {
        var plain = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
        return _allowsLocal
            || !(
                IPAddress.IsLoopback(plain)
                || LinkLocal.Contains(plain)
                || plain.IsIPv6LinkLocal
                || plain.Equals(IPAddress.Any)
                || plain.Equals(IPAddress.IPv6Any)
            );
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
    }

    sealed record Watch(string Address, bool WasListed)
    {
        public bool IsWithdrawn { get; set; }
    }
}
