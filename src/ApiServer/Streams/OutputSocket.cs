using System.Net.WebSockets;
using System.Text;

namespace Orchestrator.ApiServer.Streams;

/// <summary>A log or a watch over a WebSocket: messages without channels. The client's messages are discarded.</summary>
sealed class OutputSocket(WebSocket socket, string protocol, CancellationToken ended) : ClientConnection(ended)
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

    public ValueTask SendTextAsync(ReadOnlyMemory<byte> text) =>
        socket.SendAsync(text, WebSocketMessageType.Text, endOfMessage: true, Closed);

    protected override async Task<TimeSpan> ReceiveAsync()
    {
        var discarded = new byte[256];
        while ((await socket.ReceiveAsync(discarded, Closed)).MessageType != WebSocketMessageType.Close) { }
        await CloseAsync(); // clients take a close without a reply for a failure
        return TimeSpan.Zero;
    }

    protected override Task CloseAsync() =>
        socket.State is WebSocketState.Open or WebSocketState.CloseReceived
            ? socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, Closed)
            : Task.CompletedTask;
}
