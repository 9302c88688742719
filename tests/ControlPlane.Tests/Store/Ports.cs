using System.Net;
using System.Net.Sockets;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>
/// Free loopback ports, below those that the kernel gives to outgoing connections (ip(7), ip_local_port_range): one of those can be taken between
/// the pick and the use. None is picked twice.
/// </summary>
static class Ports
{
    const int First = 12_000, Last = 32_000;

    static int _next = Random.Shared.Next(First, Last);

    public static IPEndPoint[] Free(int count) => [.. Enumerable.Range(0, count).Select(_ => Free())];

    static IPEndPoint Free()
    {
        while (true)
        {
            var endpoint = new IPEndPoint(IPAddress.Loopback, First + (Interlocked.Increment(ref _next) % (Last - First)));
            try
            {
                // No listen: a child forked at this moment holds the socket until it execs, and a listener would block the port.
                using var probe = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
                probe.Bind(endpoint);
                return endpoint;
            }
            catch (SocketException)
            {
                // Somebody else's; the next one.
            }
        }
    }
}
