using System.Net.WebSockets;
using System.Text;

namespace Orchestrator.ApiServer.Streams;

/// <summary>A log over a WebSocket: its bytes in messages, without channels. The client's messages are discarded.</summary>
sealed class LogSocket(WebSocket socket, string protocol, CancellationToken ended) : ClientConnection(ended)
{
    public const string Binary = "binary.k8s.io",
        Base64 = "base64.binary.k8s.io";

    public async Task SendAsync(ReadOnlyMemory<byte> data)
    {
        var (message, type) =
            protocol == Base64
                ? (Encoding.ASCII.GetBytes(Convert.ToBase64String(data.Span)), WebSocketMessageType.Text)
                : (data, WebSocketMessageType.Binary);
        await socket.SendAsync(message, type, endOfMessage: true, Closed);
    }

    protected override async Task<TimeSpan> ReceiveAsync()
    {
        var discarded = new byte[256];
        while ((await socket.ReceiveAsync(discarded, Closed)).MessageType != WebSocketMessageType.Close) { }
        return TimeSpan.Zero;
    }

    protected override Task CloseAsync() => socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, Closed);
}
