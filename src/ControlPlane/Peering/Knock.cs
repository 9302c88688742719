using System.Net;
using System.Net.Sockets;

namespace Orchestrator.ControlPlane.Peering;

/// <summary>A connection over which nothing is said. A machine's kernel takes or refuses it, whatever its programs do.</summary>
static class Knock
{
    /// <returns>What connect(2) came to; <see cref="SocketError.TimedOut"/> when nothing did in time.</returns>
    public static async Task<SocketError> AtAsync(IPEndPoint address, TimeSpan patience, CancellationToken token)
    {
        using var time = CancellationTokenSource.CreateLinkedTokenSource(token);
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            var connecting = socket.ConnectAsync(address, time.Token);
            time.CancelAfter(patience);
            await connecting;
            return SocketError.Success;
        }
        catch (SocketException failed)
        {
            return failed.SocketErrorCode;
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            return SocketError.TimedOut;
        }
    }

    /// <summary>Whether a machine is there, though nothing may listen on it.</summary>
    public static bool IsAnswer(this SocketError outcome) => outcome is SocketError.Success or SocketError.ConnectionRefused;
}
