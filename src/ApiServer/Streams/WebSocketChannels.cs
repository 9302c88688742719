using System.Buffers;
using System.Buffers.Text;
using System.Net.WebSockets;

namespace Orchestrator.ApiServer.Streams;

/// <summary>
/// The <c>channel.k8s.io</c> protocols. A message's first byte is its channel. In the base64 variants that byte is a
/// digit and the rest is encoded. Version 5 adds a message that closes a channel.
/// </summary>
sealed class WebSocketChannels : ClientConnection
{
    public const string V1 = "channel.k8s.io",
        V1Base64 = "base64.channel.k8s.io",
        V4 = "v4.channel.k8s.io",
        V4Base64 = "v4.base64.channel.k8s.io",
        V5 = "v5.channel.k8s.io";

    const byte CloseSignal = 255;

    /// <summary>Before version 5, closing the WebSocket is the only way to end stdin. The command gets this long to finish.</summary>
    static readonly TimeSpan GraceAfterClose = TimeSpan.FromSeconds(5);

    readonly WebSocket _socket;
    readonly string _protocol;

    public WebSocketChannels(WebSocket socket, string protocol, int count, CancellationToken ended)
        : base(ended)
    {
        (_socket, _protocol) = (socket, protocol);
        Channels = [.. Enumerable.Range(0, count).Select(number => new NumberedChannel(this, (byte)number))];
    }

    public IReadOnlyList<ClientStream> Channels { get; }

    bool IsBase64 => _protocol is V1Base64 or V4Base64;

    protected override async Task<TimeSpan> ReceiveAsync()
    {
        var (first, buffer) = (new byte[1], new byte[ClientStream.PieceBytes]);
        while (await FillAsync(first) is { } head)
        {
            if (head.Count == 0)
                continue;
            var closesChannel = _protocol == V5 && first[0] == CloseSignal;
            var channel = closesChannel ? null : ChannelOf(IsBase64 ? first[0] - '0' : first[0]);
            for (var isLast = head.IsLast; !isLast; )
            {
                (var count, isLast) = await FillAsync(buffer)
                    ?? throw new InvalidDataException("a message was cut off");
                if (channel is not null)
                    await channel.DeliverAsync(Decode(buffer.AsSpan(0, count)), Closed);
                else
                    ChannelOf(count == 1 && isLast ? buffer[0] : -1).EndInput();
            }
        }

        EndInput();
        return GraceAfterClose;
    }

    protected override async Task CloseAsync()
    {
        EndInput();
        await _socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, Closed);
    }

    void EndInput()
    {
        foreach (var channel in Channels)
            channel.EndInput();
    }

    ClientStream ChannelOf(int number) =>
        Channels.ElementAtOrDefault(number) ?? throw new InvalidDataException($"there is no channel {number}");

    /// <summary>Reads until the buffer is full or the message ends, so base64 is split only between its groups. Null at the close.</summary>
    async ValueTask<(int Count, bool IsLast)?> FillAsync(Memory<byte> buffer)
    {
        for (var count = 0; ; )
        {
            var received = await _socket.ReceiveAsync(buffer[count..], Closed);
            if (received.MessageType == WebSocketMessageType.Close)
                return null;
            count += received.Count;
            if (received.EndOfMessage || count == buffer.Length)
                return (count, received.EndOfMessage);
        }
    }

    byte[] Decode(Span<byte> data)
    {
        var length = data.Length;
        return IsBase64 && Base64.DecodeFromUtf8InPlace(data, out length) != OperationStatus.Done
            ? throw new InvalidDataException("a message is not base64")
            : data[..length].ToArray();
    }

    async Task SendAsync(byte channel, ReadOnlyMemory<byte> data)
    {
        var message = new byte[1 + (IsBase64 ? Base64.GetMaxEncodedToUtf8Length(data.Length) : data.Length)];
        message[0] = IsBase64 ? (byte)('0' + channel) : channel;
        if (IsBase64)
            Base64.EncodeToUtf8(data.Span, message.AsSpan(1), out _, out _);
        else
            data.CopyTo(message.AsMemory(1));
        await Writing.WaitAsync(Closed);
        try
        {
            var type = IsBase64 ? WebSocketMessageType.Text : WebSocketMessageType.Binary;
            await _socket.SendAsync(message, type, endOfMessage: true, Closed);
        }
        finally
        {
            Writing.Release();
        }
    }

    sealed class NumberedChannel(WebSocketChannels connection, byte number) : ClientStream
    {
        public override Task WriteAsync(ReadOnlyMemory<byte> data) => connection.SendAsync(number, data);
    }
}
