using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Threading.Channels;

namespace Orchestrator.ApiServer.Streams.Spdy;

/// <summary>The server's side of SPDY/3.1 as Kubernetes clients use it: only they open streams, and nobody keeps windows.</summary>
sealed class SpdyConnection(Stream transport, CancellationToken ended) : ClientConnection(ended)
{
    /// <summary>A forwarded TCP connection takes two. More are refused, and the others go on.</summary>
    public const int MaxStreams = 256;

    const uint RefusedStream = 3;

    readonly ConcurrentDictionary<uint, SpdyStream> _streams = new();
    readonly Channel<SpdyStream> _opened = Channel.CreateBounded<SpdyStream>(MaxStreams);
    uint _lastId;
    bool _hasReplied;

    /// <summary>The next stream that the client opened. It counts against the limit until it is closed here.</summary>
    public ValueTask<SpdyStream> AcceptAsync(CancellationToken token) => _opened.Reader.ReadAsync(token);

    public Task SendDataAsync(uint id, ReadOnlyMemory<byte> data, bool isFin = false) =>
        SendAsync(id, isFin ? SpdyFrame.FinFlag : (byte)0, data);

    public void Forget(uint id) => _streams.TryRemove(id, out _);

    protected override async Task<TimeSpan> ReceiveAsync()
    {
        using var reader = new SpdyFrameReader(transport);
        while (await reader.ReadAsync(Closed) is { Type: not SpdyFrameType.GoAway } frame)
        {
            if (frame.Type == SpdyFrameType.Ping)
                await SendControlAsync(SpdyFrameType.Ping, Word(frame.Id));
            else if (frame.Type == SpdyFrameType.SynStream)
                await OpenAsync(frame);
            // Frames may still be in flight for a stream that was closed here.
            else if (_streams.TryGetValue(frame.Id, out var stream))
                await stream.ReceiveAsync(frame);
        }

        return TimeSpan.Zero;
    }

    protected override async Task CloseAsync()
    {
        foreach (var stream in _streams.Values)
            await stream.CloseAsync();
    }

    async Task OpenAsync(SpdyFrame frame)
    {
        if (frame.Id % 2 == 0 || frame.Id <= _lastId)
            throw new InvalidDataException("a client's stream ids must be odd and rising");
        _lastId = frame.Id;
        if (_streams.Count >= MaxStreams)
        {
            await SendControlAsync(SpdyFrameType.ResetStream, [.. Word(frame.Id), .. Word(RefusedStream)]);
            return;
        }

        var stream = _streams[frame.Id] = new SpdyStream(this, frame.Id, frame.Headers);
        await stream.ReceiveAsync(frame);
        // No headers, uncompressed: a stored block with a count of 0, then the empty one of a sync flush.
        byte[] zlibHeader = _hasReplied ? [] : [0x78, 0x01];
        _hasReplied = true;
        await SendControlAsync(
            SpdyFrameType.SynReply,
            [.. Word(frame.Id), .. zlibHeader, 0, 4, 0, 0xfb, 0xff, .. Word(0), 0, 0, 0, 0xff, 0xff]
        );
        await _opened.Writer.WriteAsync(stream, Closed);
    }

    Task SendControlAsync(SpdyFrameType type, byte[] body) =>
        SendAsync(((uint)SpdyFrame.ControlPrefix << 16) | (uint)type, 0, body);

    // A body is at most one message of an agent, far below the 16 MiB that a frame can hold.
    async Task SendAsync(uint first, byte flags, ReadOnlyMemory<byte> body)
    {
        var frame = new byte[SpdyFrame.HeaderBytes + body.Length];
        BinaryPrimitives.WriteUInt32BigEndian(frame, first);
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(4), (flags << 24) | body.Length);
        body.CopyTo(frame.AsMemory(SpdyFrame.HeaderBytes));
        await Writing.WaitAsync(Closed);
        try
        {
            await transport.WriteAsync(frame, Closed);
        }
        finally
        {
            Writing.Release();
        }
    }

    static byte[] Word(uint value) => [(byte)(value >> 24), (byte)(value >> 16), (byte)(value >> 8), (byte)value];
}
