using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Uplink;

namespace Orchestrator.NodeAgent.Builds;

/// <summary>A build's messages to and from the server. Its methods block: a build has a thread of its own.</summary>
sealed class BuildChannel : IAsyncDisposable
{
    const int Window = 4;

    readonly Asker _server;
    readonly CancellationTokenSource _ended;
    readonly SemaphoreSlim _sending = new(1);
    readonly Channel<ReadOnlyMemory<byte>> _received = Channel.CreateBounded<ReadOnlyMemory<byte>>(Window);
    readonly Task _listening;

    public BuildChannel(Asker server, CancellationToken cancel)
    {
        _server = server;
        _ended = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        _listening = ListenAsync();
    }

    /// <summary>Cancelled when the user or the server is gone.</summary>
    public CancellationToken Ended => _ended.Token;

    public async Task SendAsync(BuildReply reply)
    {
        await _sending.WaitAsync(Ended);
        try
        {
            await _server.SendAsync(new Frame { Data = reply.ToByteString() }, Ended);
        }
        finally
        {
            _sending.Release();
        }
    }

    public void Send(BuildReply reply) => SendAsync(reply).GetAwaiter().GetResult();

    public void Note(string text) => Send(new BuildReply { Note = text });

    /// <summary>The first message, which comes before the build has a thread.</summary>
    public async Task<BuildStart> ReceiveStartAsync()
    {
        await _received.Reader.WaitToReadAsync(Ended);
        return TryReceive()?.Start ?? throw new IOException("the server did not start the build");
    }

    /// <summary>Null when the server has nothing more to say.</summary>
    public BuildRequest? TryReceive() =>
        _received.Reader.WaitToReadAsync(Ended).AsTask().GetAwaiter().GetResult()
        && _received.Reader.TryRead(out var data)
            ? BuildRequest.Parser.ParseFrom(data.Span)
            : null;

    public BuildRequest Receive(BuildRequest.PartOneofCase expected) =>
        TryReceive() is { } request && request.PartCase == expected
            ? request
            : throw new BuildException($"the client did not send the {expected} message that was due");

    public async ValueTask DisposeAsync()
    {
        _received.Writer.TryComplete();
        await _ended.CancelAsync();
        await _listening;
        _ended.Dispose();
        _sending.Dispose();
    }

    // Runs while a step does, to notice at once that the user has left.
    async Task ListenAsync()
    {
        try
        {
            await foreach (var data in _server.ReceiveAsync(Ended))
                await _received.Writer.WriteAsync(data, Ended);
            _received.Writer.TryComplete();
        }
        catch (Exception gone)
            when (gone is IOException or RpcException or OperationCanceledException or InvalidOperationException)
        {
            await _ended.CancelAsync();
        }
    }
}
