using System.Net.Sockets;

namespace Orchestrator.Ingress.Forwarding.FastPath;

/// <summary>Sends without the runtime's means of waiting, which cost more than the rest of it: a socket nearly always has room for a request or a small answer.</summary>
static class ReadySocket
{
    /// <exception cref="SocketException">The connection is broken.</exception>
    public static ValueTask SendReadyAsync(this Socket socket, ReadOnlyMemory<byte> bytes)
    {
        if (socket.Blocking) socket.Blocking = false; // or it would wait here, with all others that this thread watches
        var sent = socket.Send(bytes.Span, SocketFlags.None, out var error);
        return error switch
        {
            SocketError.Success when sent == bytes.Length => ValueTask.CompletedTask,
            SocketError.Success or SocketError.WouldBlock => RestAsync(socket, bytes[sent..]),
            _ => throw new SocketException((int)error),
        };
    }

    static async ValueTask RestAsync(Socket socket, ReadOnlyMemory<byte> rest) => await socket.SendAsync(rest, SocketFlags.None);
}
