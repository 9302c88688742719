using System.Net;
using System.Net.Sockets;
using Orchestrator.NodeHost.Edge;

namespace Orchestrator.NodeHost.Hosting;

/// <summary>Tries the ports before anything is started, so that one that can't be had is named in one line.</summary>
static class Listening
{
    /// <exception cref="StartException">A port can't be listened on.</exception>
    public static void Check(NodeSettings settings)
    {
        if (Problems(settings).Concat(VipCheck.Problems(settings)).FirstOrDefault() is { } problem) throw new StartException(problem);
    }

    /// <summary>Each with its remedy.</summary>
    public static IEnumerable<string> Problems(NodeSettings settings) =>
        (NetworkCheck.Problems(settings).FirstOrDefault() ?? Try((new IPEndPoint(settings.LocalAddress, 0), "the others", "--advertise"))) is { } problem
            ? [problem]
            : Wanted(settings).Select(Try).OfType<string>();

    /// <exception cref="StartException">The port can't be listened on.</exception>
    public static Socket OpenIngress(IPEndPoint endpoint, bool isTls, Func<Socket> open)
    {
        try
        {
            return open();
        }
        catch (SocketException refused)
        {
            var (_, what, option) = Ingress(endpoint, isTls);
            throw new StartException(Explanation(refused, endpoint, what, option));
        }
    }

    public static bool IsWildcard(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    /// <summary>A TCP socket at an address that this machine may get only later. Source: ip(7), IP_FREEBIND, which also covers IPv6.</summary>
    public static Socket BindFloating(IPEndPoint endpoint)
    {
        const int SolIp = 0, IpFreebind = 15;
        Socket socket = new(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        socket.SetRawSocketOption(SolIp, IpFreebind, BitConverter.GetBytes(1));
        socket.Bind(endpoint);
        return socket;
    }

    static (IPEndPoint Endpoint, string What, string Option) Ingress(IPEndPoint endpoint, bool isTls) =>
        isTls ? (endpoint, "the ingress's HTTPS", "--ingress-tls-port") : (endpoint, "the ingress", "--ingress-port");

    static string? Try((IPEndPoint Endpoint, string What, string Option) port)
    {
        try
        {
            using var socket = new Socket(port.Endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(port.Endpoint);
            socket.Listen();
            return null;
        }
        catch (SocketException refused)
        {
            return Explanation(refused, port.Endpoint, port.What, port.Option);
        }
    }

    static IEnumerable<(IPEndPoint Endpoint, string What, string Option)> Wanted(NodeSettings settings)
    {
        const string Ports = "--port";
        if (settings.Server)
        {
            yield return (new IPEndPoint(settings.LocalAddress, settings.Ports.Api), "the API", Ports);
            yield return (new IPEndPoint(settings.LocalAddress, settings.Ports.Raft), "Raft", Ports);
            yield return (new IPEndPoint(settings.LocalAddress, settings.Ports.Silo), "sessions", Ports);
        }

        yield return (settings.Health, "health and metrics", Ports);
        if (settings is { Agent: true, KubeletPort: { } kubelet }) yield return (new IPEndPoint(settings.LocalAddress, kubelet), "the kubelet endpoints", "--kubelet-port");
        if (settings.Ingress is not { } ingress) yield break;
        // A running edge process may have the ports. Then only the address is tried, and a successor reports a port that is taken.
        var hasEdge = EdgeProcesses.Find(settings.DataDirectory).Count > 0;
        yield return Ingress(hasEdge ? new IPEndPoint(ingress.Address, 0) : ingress, isTls: false);
        if (settings.IngressTls is { } tls && !hasEdge) yield return Ingress(tls, isTls: true);
    }

    static string Explanation(SocketException refused, IPEndPoint endpoint, string what, string option) => refused.SocketErrorCode switch
    {
        SocketError.AddressAlreadyInUse => $"{endpoint}, for {what}, is already in use; stop the program that uses it (see ss -ltnp) or choose another port with {option}",
        SocketError.AddressNotAvailable => $"this machine has no address {endpoint.Address}; set --advertise to one that `ip address` lists, or with 1:1 NAT set --bind-address to one",
        SocketError.AccessDenied => $"{endpoint}, for {what}, is a privileged port; start as root or choose another port with {option}",
        _ => $"{endpoint}, for {what}: failed to listen: {refused.Message}",
    };
}
