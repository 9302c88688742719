using System.Buffers.Binary;
using System.IO.Compression;
using System.Net.Sockets;
using System.Text;
using Orchestrator.NodeAgent.Networking;

namespace Orchestrator.NodeAgent.Cri;

/// <summary>
/// The client side of SPDY/3.1, as far as CRI's streaming server uses it: without flow control. That server's WebSocket
/// protocol can't close stdin in containerd 1.6.
/// </summary>
sealed class SpdyConnection : IDisposable
{
    const uint Control = 0x8003_0000,
        SynStream = Control | 1,
        SynReply = Control | 2,
        Reset = Control | 3;
    const int HeadBytes = 8,
        Fin = 1;

    readonly Stream _stream;
    readonly SemaphoreSlim _writing = new(1);
    readonly Dictionary<uint, string> _types = [];
    readonly Queue<(uint Head, bool IsLast, byte[] Data)> _early = [];

    SpdyConnection(Stream stream) => _stream = stream;

    /// <param name="types">The streams to open.</param>
    public static async Task<SpdyConnection> OpenAsync(
        NetworkNamespace home,
        Uri url,
        IReadOnlyList<string> types,
        CancellationToken cancel
    )
    {
        if (url.Scheme != Uri.UriSchemeHttp)
            throw new NotSupportedException("exec and attach need containerd's enable_tls_streaming = false");
        var socket = home.Run(() => new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true });
        try
        {
            await socket.ConnectAsync(url.IdnHost, url.Port, cancel);
            SpdyConnection connection = new(new NetworkStream(socket, ownsSocket: true));
            await connection.UpgradeAsync(url, cancel);
            await connection.OpenStreamsAsync(types, cancel);
            return connection;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Does nothing for a stream that was not opened.</summary>
    public Task SendAsync(string type, ReadOnlyMemory<byte> data, bool isLast = false) =>
        _types.FirstOrDefault(each => each.Value == type).Key is > 0 and var id
            ? WriteAsync(id, data, isLast)
            : Task.CompletedTask;

    /// <exception cref="IOException">The connection has ended.</exception>
    public async Task<(string Type, bool IsLast, byte[] Data)> ReceiveAsync(CancellationToken cancel)
    {
        while (true)
        {
            var (head, isLast, data) = _early.Count > 0 ? _early.Dequeue() : await ReadAsync(cancel);
            if (_types.TryGetValue(head, out var type))
                return (type, isLast, data);
            if (head == Reset && _types.TryGetValue(BinaryPrimitives.ReadUInt32BigEndian(data), out type))
                return (type, true, []);
        }
    }

    public void Dispose() => _stream.Dispose();

    static byte[] Word(long value)
    {
        var bytes = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, (uint)value);
        return bytes;
    }

    static byte[] Text(string text) => [.. Word(text.Length), .. Encoding.ASCII.GetBytes(text)];

    async Task UpgradeAsync(Uri url, CancellationToken cancel)
    {
        const int MaxResponseBytes = 4096;
        var request =
            $"POST {url.PathAndQuery} HTTP/1.1\r\nHost: {url.Authority}\r\nContent-Length: 0\r\n"
            + "Connection: Upgrade\r\nUpgrade: SPDY/3.1\r\nX-Stream-Protocol-Version: v4.channel.k8s.io\r\n\r\n";
        await _stream.WriteAsync(Encoding.ASCII.GetBytes(request), cancel);
        var (response, length) = (new byte[MaxResponseBytes], 0);
        while (length < response.Length && !response.AsSpan(0, length).EndsWith("\r\n\r\n"u8))
            await _stream.ReadExactlyAsync(response.AsMemory(length++, 1), cancel);
        if (!response.AsSpan().StartsWith("HTTP/1.1 101"u8))
            throw new IOException(
                $"containerd rejected the stream: {Encoding.ASCII.GetString(response, 0, length).Split('\r')[0]}"
            );
    }

    async Task OpenStreamsAsync(IReadOnlyList<string> types, CancellationToken cancel)
    {
        // All header blocks are one zlib stream. The preset dictionary is optional for a sender.
        using MemoryStream block = new();
        await using ZLibStream headers = new(block, CompressionLevel.NoCompression);
        foreach (var type in types)
        {
            var id = (uint)((2 * _types.Count) + 1);
            _types[id] = type;
            block.SetLength(0);
            await headers.WriteAsync((byte[])[.. Word(1), .. Text("streamtype"), .. Text(type)], cancel);
            await headers.FlushAsync(cancel);
            await WriteAsync(SynStream, (byte[])[.. Word(id), .. Word(0), 0, 0, .. block.ToArray()], isLast: false);
            // The server drops data for a stream that it has not replied to.
            while (await ReadAsync(cancel) is { Head: not SynReply } frame)
                _early.Enqueue(frame);
        }
    }

    async Task<(uint Head, bool IsLast, byte[] Data)> ReadAsync(CancellationToken cancel)
    {
        var head = new byte[HeadBytes];
        await _stream.ReadExactlyAsync(head, cancel);
        var data = new byte[BinaryPrimitives.ReadUInt32BigEndian(head.AsSpan(4)) & 0xff_ffff];
        await _stream.ReadExactlyAsync(data, cancel);
        return (BinaryPrimitives.ReadUInt32BigEndian(head), (head[4] & Fin) != 0, data);
    }

    async Task WriteAsync(uint head, ReadOnlyMemory<byte> data, bool isLast)
    {
        byte[] frame = [.. Word(head), .. Word(data.Length | (isLast ? Fin << 24 : 0)), .. data.Span];
        await _writing.WaitAsync();
        try
        {
            await _stream.WriteAsync(frame);
        }
        finally
        {
            _writing.Release();
        }
    }
}
