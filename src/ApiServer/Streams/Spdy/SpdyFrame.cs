namespace Orchestrator.ApiServer.Streams.Spdy;

/// <summary>The SPDY/3.1 frames that Kubernetes streams use. The values are the types of control frames.</summary>
enum SpdyFrameType
{
    Data = 0,
    SynStream = 1,
    SynReply = 2,
    ResetStream = 3,
    Ping = 6,
    GoAway = 7,
    Headers = 8,
}

/// <param name="Id">Of the stream, or of the ping.</param>
/// <param name="IsFin">The sender's side of the stream ends with this frame.</param>
sealed record SpdyFrame(SpdyFrameType Type, uint Id, bool IsFin = false)
{
    /// <summary>The control bit and version 3, as the first two bytes of a control frame.</summary>
    public const ushort ControlPrefix = 0x8003;

    public const int HeaderBytes = 8;

    public const byte FinFlag = 1;

    public ReadOnlyMemory<byte> Data { get; init; }

    public IReadOnlyDictionary<string, string> Headers { get; init; } =
        System.Collections.ObjectModel.ReadOnlyDictionary<string, string>.Empty;
}
