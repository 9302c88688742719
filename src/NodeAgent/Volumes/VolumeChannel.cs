using Google.Protobuf;

namespace Orchestrator.NodeAgent.Volumes;

/// <summary>The frames of one volume call. Receiving throws when the server hangs up.</summary>
sealed record VolumeChannel(Func<ByteString, Task> SendFrame, IAsyncEnumerable<ReadOnlyMemory<byte>> Received)
{
    public Task SendAsync(IMessage message) => SendFrame(UnsafeByteOperations.UnsafeWrap(message.ToByteArray()));
}

static class DiskWork
{
    /// <summary>Long blocking work gets a thread of its own, so that heartbeats and probes never wait for one.</summary>
    public static Task<T> RunAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public static Task RunAsync(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
