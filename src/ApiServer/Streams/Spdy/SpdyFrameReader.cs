using System.Buffers.Binary;

namespace Orchestrator.ApiServer.Streams.Spdy;

/// <summary>Reads SPDY/3.1 frames. A long data frame is returned as several, so its size needs no limit.</summary>
sealed class SpdyFrameReader(Stream input) : IDisposable
{
    /// <summary>Kubernetes clients send three short headers at the most.</summary>
    public const int MaxControlBytes = 16 << 10;

    const uint StreamIdMask = 0x7fff_ffff,
        LengthMask = 0xff_ffff;

    /// <summary>The stream, its associated stream, a priority and a slot.</summary>
    const int SynStreamFixedBytes = 10;

    readonly byte[] _header = new byte[SpdyFrame.HeaderBytes];
    readonly SpdyHeaderDecoder _headers = new();
    (uint Id, bool IsFin, int Left) _data;

    /// <summary>Null when the input ends between frames. Settings, window updates and unknown control frames are skipped.</summary>
    /// <exception cref="InvalidDataException">A frame is malformed or too large.</exception>
    /// <exception cref="EndOfStreamException">The input ends within a frame.</exception>
    public async Task<SpdyFrame?> ReadAsync(CancellationToken token)
    {
        while (_data.Left == 0)
        {
            var read = await input.ReadAtLeastAsync(_header, _header.Length, throwOnEndOfStream: false, token);
            if (read < _header.Length)
                return read == 0 ? null : throw new EndOfStreamException();
            var first = BinaryPrimitives.ReadUInt32BigEndian(_header);
            var length = (int)(BinaryPrimitives.ReadUInt32BigEndian(_header.AsSpan(4)) & LengthMask);
            var isFin = (_header[4] & SpdyFrame.FinFlag) != 0;
            if (first <= StreamIdMask)
            {
                _data = (first > 0 ? first : throw new InvalidDataException("data for stream 0"), isFin, length);
                break;
            }

            if (first >> 16 != SpdyFrame.ControlPrefix)
                throw new InvalidDataException("a control frame is not of SPDY version 3");
            if (length > MaxControlBytes)
                throw new InvalidDataException($"a control frame is longer than {MaxControlBytes} bytes");
            var body = new byte[length];
            await input.ReadExactlyAsync(body, token);
            if (Control((SpdyFrameType)(ushort)first, isFin, body) is { } frame)
                return frame;
        }

        var piece = new byte[Math.Min(_data.Left, ClientStream.PieceBytes)];
        await input.ReadExactlyAsync(piece, token);
        _data.Left -= piece.Length;
        return new SpdyFrame(SpdyFrameType.Data, _data.Id, _data is { IsFin: true, Left: 0 }) { Data = piece };
    }

    public void Dispose() => _headers.Dispose();

    SpdyFrame? Control(SpdyFrameType type, bool isFin, byte[] body)
    {
        if (type == SpdyFrameType.Data || !Enum.IsDefined(type))
            return null;
        var hasHeaders = type is SpdyFrameType.SynStream or SpdyFrameType.SynReply or SpdyFrameType.Headers;
        var fixedBytes =
            type == SpdyFrameType.SynStream ? SynStreamFixedBytes
            : type is SpdyFrameType.ResetStream or SpdyFrameType.GoAway ? 2 * sizeof(uint)
            : sizeof(uint);
        if (hasHeaders ? body.Length < fixedBytes : body.Length != fixedBytes)
            throw new InvalidDataException($"a {type} frame has {body.Length} bytes");
        var id = BinaryPrimitives.ReadUInt32BigEndian(body);
        var frame = new SpdyFrame(type, type == SpdyFrameType.Ping ? id : id & StreamIdMask, isFin && hasHeaders);
        return hasHeaders ? frame with { Headers = _headers.Decode(body.AsSpan(fixedBytes)) } : frame;
    }
}
