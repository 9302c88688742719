using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Contracts;

namespace Orchestrator.ApiServer.Nodes;

/// <summary>A two-way stream of bytes between a caller and a node's agent, wherever the node's session is held.</summary>
public sealed class NodeCall(ChannelWriter<Frame> toNode, ChannelReader<Frame> fromNode, Action ended) : IAsyncDisposable
{
    public ValueTask DisposeAsync()
    {
        End();
        return ValueTask.CompletedTask;
    }

    internal void End()
    {
        toNode.TryComplete();
        ended();
    }

    public async Task WriteAsync(ByteString data, CancellationToken token)
    {
        try
        {
            await toNode.WriteAsync(new Frame { Data = data }, token);
        }
        catch (ChannelClosedException)
        {
            // The node has ended the call; what it said in the end comes out of ReadAsync.
        }
    }

    /// <summary>Says that nothing more will be written.</summary>
    public async Task FinishAsync(CancellationToken token)
    {
        try
        {
            await toNode.WriteAsync(new Frame { Finish = new Finish() }, token);
        }
        catch (ChannelClosedException)
        {
            // As above.
        }
    }

    /// <summary>What the node sends, until it says that all went well.</summary>
    /// <exception cref="RpcException">The node says what went wrong, or the stream to it broke.</exception>
    public async IAsyncEnumerable<ByteString> ReadAsync([EnumeratorCancellation] CancellationToken token)
    {
        while (await ReceiveAsync(token) is { } data) yield return data;
    }

    /// <summary>The next data from the node; null when it says that all went well.</summary>
    /// <exception cref="RpcException">As above.</exception>
    public async ValueTask<ByteString?> ReceiveAsync(CancellationToken token)
    {
        try
        {
            await foreach (var frame in fromNode.ReadAllAsync(token))
            {
                if (frame.PartCase == Frame.PartOneofCase.Data) return frame.Data;
                if (frame.PartCase != Frame.PartOneofCase.Finish) continue;
                return frame.Finish.Error.Length == 0 ? null : throw new RpcException(new Status(StatusCode.FailedPrecondition, frame.Finish.Error));
            }
        }
        catch (Exception broken) when (broken is IOException or OperationCanceledException && !token.IsCancellationRequested)
        {
            // The same as a stream that ends without a finish.
        }

        throw new RpcException(new Status(StatusCode.Unavailable, "the stream to the node was interrupted"));
    }

    /// <summary>Both ways until the node ends the call. Its output goes on after the end of the input.</summary>
    /// <param name="send">Writes the client's input to this call. It is cancelled when the call is over.</param>
    /// <param name="linger">Runs after the node's output, with the task of <paramref name="send"/>, before that is cancelled.</param>
    /// <exception cref="RpcException">As above.</exception>
    public async Task RelayAsync(Func<CancellationToken, Task> send, Func<ByteString, Task> receive, CancellationToken token, Func<Task, Task>? linger = null)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(token);
        var sending = SendAsync();
        try
        {
            await foreach (var data in ReadAsync(token)) await receive(data);
            if (linger is not null) await linger(sending);
        }
        finally
        {
            await over.CancelAsync();
            await sending;
        }

        async Task SendAsync()
        {
            try
            {
                await send(over.Token);
            }
            catch (Exception ended) when (ended is OperationCanceledException or RpcException or IOException)
            {
                // The other direction tells how the call ended.
            }
        }
    }
}
