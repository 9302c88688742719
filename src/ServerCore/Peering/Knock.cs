using System.Net;
using System.Net.Sockets;

namespace Orchestrator.ServerCore.Peering;

/// <summary>A connection over which nothing is said. A machine's kernel takes or refuses it, whatever its programs do.</summary>
static class Knock
{
    /// <returns>What connect(2) came to; <see cref="SocketError.TimedOut"/> when nothing did in time.</returns>
    public static async Task<SocketError> AtAsync(IPEndPoint address, TimeSpan patience, CancellationToken token)
    {
        Socket? socket = null;
        try
        {
            socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            IcmpErrors.Enable(socket);
            var connecting = socket.ConnectAsync(address, token).AsTask();
            _ = connecting.ContinueWith(static late => late.Exception, TaskScheduler.Default); // disposing aborts it
            await connecting.WaitAsync(patience, token);
            return SocketError.Success;
        }
        catch (Exception failed) when (failed is SocketException or TimeoutException)
        {
            // A firewall's rejection has the errno of a dead machine, but comes from the machine itself.
            return socket is not null && address.Address.Equals(IcmpErrors.SenderOf(socket)) ? SocketError.ConnectionRefused
                : (failed as SocketException)?.SocketErrorCode ?? SocketError.TimedOut;
        }
        finally
        {
            socket?.Dispose();
        }
    }

    /// <summary>Whether a machine is there, though nothing may listen on it.</summary>
    public static bool IsAnswer(this SocketError outcome) => outcome is SocketError.Success or SocketError.ConnectionRefused;
}
