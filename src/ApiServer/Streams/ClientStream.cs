using System.Threading.Channels;

namespace Orchestrator.ApiServer.Streams;

/// <summary>One byte stream of a <see cref="ClientConnection"/>: a WebSocket channel or a SPDY stream.</summary>
abstract class ClientStream
{
    /// <summary>Input of any frame size is read in pieces of at most this many bytes.</summary>
    public const int PieceBytes = 32 << 10;

    /// <summary>Neither protocol has flow control as clients use it, so a full queue makes the whole connection wait.</summary>
    const int QueuedPieces = 8;

    readonly Channel<ReadOnlyMemory<byte>> _input = Channel.CreateBounded<ReadOnlyMemory<byte>>(QueuedPieces);

    /// <summary>What the client sends, until it closes its side.</summary>
    public IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(CancellationToken token) =>
        _input.Reader.ReadAllAsync(token);

    public abstract Task WriteAsync(ReadOnlyMemory<byte> data);

    /// <summary>What is queued can still be read. Later input is discarded.</summary>
    public void EndInput() => _input.Writer.TryComplete();

    /// <param name="data">Is kept, so the caller must not reuse it.</param>
    public async Task DeliverAsync(ReadOnlyMemory<byte> data, CancellationToken token)
    {
        while (!data.IsEmpty && await _input.Writer.WaitToWriteAsync(token))
        {
            if (_input.Writer.TryWrite(data))
                return;
        }
    }
}
