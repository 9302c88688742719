using Google.Protobuf;
using Grpc.Core;

namespace Orchestrator.NodeAgent.Volumes;

/// <summary>The frames of one volume call. Receiving throws when the server hangs up.</summary>
sealed record VolumeChannel(Func<ByteString, Task> SendFrame, IAsyncEnumerable<ReadOnlyMemory<byte>> Received)
{
    public Task SendAsync(IMessage message) => SendFrame(UnsafeByteOperations.UnsafeWrap(message.ToByteArray()));

    /// <summary>Runs work for which the server sends nothing more, and cancels it if the server hangs up.</summary>
    public async Task UntilHangUpAsync(Func<CancellationToken, Task> work, CancellationToken cancel)
    {
        using var wanted = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var listening = CancelOnHangUpAsync(wanted);
        try
        {
            await work(wanted.Token);
        }
        finally
        {
            await wanted.CancelAsync();
            await listening;
        }
    }

    async Task CancelOnHangUpAsync(CancellationTokenSource wanted)
    {
        try
        {
            await foreach (var _ in Received.WithCancellation(wanted.Token))
            {
                // Only the end matters.
            }
        }
        catch (Exception ended)
            when (ended is IOException or RpcException or OperationCanceledException or InvalidOperationException)
        {
            await wanted.CancelAsync();
        }
    }
}

static class DiskWork
{
    /// <summary>Long blocking work gets a thread of its own, so that heartbeats and probes never wait for one.</summary>
    public static Task<T> RunAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public static Task RunAsync(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
