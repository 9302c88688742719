using Google.Protobuf;
using Grpc.Core;

namespace Orchestrator.ApiServer.Nodes;

/// <summary>A Forward call as the connection below an HTTP client. Asynchronous only.</summary>
/// <param name="ownsCall">Disposing of the stream ends the call.</param>
sealed class NodeCallStream(NodeCall call, bool ownsCall = false) : Stream
{
    // The HTTP client cancels a read or a write by disposing of the stream.
    readonly CancellationTokenSource _disposed = new();
    ReadOnlyMemory<byte> _unread;
    bool _hasEnded;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_unread.IsEmpty && !_hasEnded)
        {
            try
            {
                using var cancel = Linked(cancellationToken);
                var data = await call.ReceiveAsync(cancel.Token);
                (_unread, _hasEnded) = (data?.Memory ?? default, data is null);
            }
            catch (RpcException failure)
            {
                throw new IOException(failure.Status.Detail);
            }
        }

        var count = Math.Min(buffer.Length, _unread.Length);
        _unread[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        using var cancel = Linked(cancellationToken);
        await call.WriteAsync(ByteString.CopyFrom(buffer.Span), cancel.Token);
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush() { }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing && ownsCall && !_disposed.IsCancellationRequested)
            call.End();
        if (disposing)
            _disposed.Cancel();
        base.Dispose(disposing);
    }

    CancellationTokenSource Linked(CancellationToken token) =>
        CancellationTokenSource.CreateLinkedTokenSource(token, _disposed.Token);
}
