using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Images;
using Orchestrator.NodeAgent.Kubelet;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Pods;
using Orchestrator.NodeAgent.Streams;
using Orchestrator.NodeAgent.Uplink;
using Orchestrator.NodeAgent.Volumes;
using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Session;

/// <summary>
/// Answers what servers ask of this node, each on a stream of its own that the agent opens: a container's log, a command in
/// it, a connection to its pod, the import of an image, the end of a volume.
/// </summary>
sealed partial class CallServer(NodeAgentOptions options, AgentPods pods, ImageStore images, ContainerLogs logs, RemovedPodCalls removed, ContainerExec exec, PodForward forward, VolumeDiscard discard,
    AgentHooks hooks, ImageVerification verification, KubeletApi kubelet, ILogger log)
{
    // One frame; a log line in pieces is put together by whoever shows it.
    const int FrameBytes = 64 * 1024;

    // Each may hold a file and a stream open for long. Enough for stern to follow two containers in each pod of a full node.
    const int MaxCalls = 512;
    static readonly TimeSpan HangUpTimeout = TimeSpan.FromSeconds(10);

    readonly RecentCalls _recent = new();
    int _underWay;

    /// <summary>Begins to answer, over the connection that the call came with; what goes wrong is told to the server that asked.</summary>
    public void Begin(ServerConnection connection, Call call, CancellationToken cancel)
    {
        if (_recent.Add(call.Id)) _ = AnswerAsync(connection, call, cancel);
    }

    async Task AnswerAsync(ServerConnection connection, Call call, CancellationToken cancel)
    {
        using var held = connection.Hold();
        try
        {
            using Asker asker = new(held.Client.Serve(cancellationToken: cancel));
            await asker.SendAsync(new Frame { CallId = call.Id }, cancel);
            var error = await TryServeAsync(asker, call, cancel);
            await asker.FinishAsync(error, cancel);
            // Ending the call from here would take back what was just sent: the asker ends it once it has read everything.
            await asker.HungUpAsync().WaitAsync(HangUpTimeout, cancel);
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException or InvalidOperationException or IOException or TimeoutException)
        {
            // The one who asked is gone, or the way to them is: there is nobody left to tell.
            LogCallBroken(log, call.Id, e.Message);
        }
    }

    async Task<string> TryServeAsync(Asker asker, Call call, CancellationToken cancel)
    {
        try
        {
            if (Interlocked.Increment(ref _underWay) > MaxCalls)
                return $"node {options.NodeName} has reached its limit of {MaxCalls} concurrent calls";
            await ServeAsync(asker, call, cancel);
            return "";
        }
        catch (Exception e) when (e is not (RpcException or OperationCanceledException))
        {
            return e.Message.StartsWith("node ", StringComparison.Ordinal) ? e.Message : $"node {options.NodeName}: {e.Message}";
        }
        finally
        {
            Interlocked.Decrement(ref _underWay);
        }
    }

    Task ServeAsync(Asker asker, Call call, CancellationToken cancel) => call.RequestCase switch
    {
        Call.RequestOneofCase.Logs => LogsAsync(asker, call.Logs, gone => logs.ReadAsync(Find(call.Logs.Namespace, call.Logs.Pod), call.Logs, gone), cancel),
        Call.RequestOneofCase.RemovedPodLogs => LogsAsync(asker, call.RemovedPodLogs, gone => removed.ReadAsync(call.RemovedPodLogs, gone), cancel),
        Call.RequestOneofCase.RemovedPodStatuses => StatusesAsync(asker, call.RemovedPodStatuses, cancel),
        Call.RequestOneofCase.HeldPorts => HeldPortsAsync(asker, call.HeldPorts, cancel),
        Call.RequestOneofCase.ImportImage => ImportAsync(asker, call.ImportImage, cancel),
        Call.RequestOneofCase.VerifyImages => VerifyAsync(asker, call.VerifyImages, cancel),
        Call.RequestOneofCase.Exec => exec.ServeAsync(asker, Find(call.Exec.Namespace, call.Exec.Pod), call.Exec, cancel),
        Call.RequestOneofCase.Forward => forward.ServeAsync(asker, Find(call.Forward.Namespace, call.Forward.Pod), call.Forward, cancel),
        Call.RequestOneofCase.DiscardVolume => discard.ServeAsync(call.DiscardVolume, cancel),
        Call.RequestOneofCase.IdentifyVolumes => discard.ServeAsync(call.IdentifyVolumes, cancel),
        Call.RequestOneofCase.Kubelet => KubeletAsync(asker, call.Kubelet, cancel),
        _ => hooks.Calls.TryGetValue(call.RequestCase, out var serve) ? serve(asker, call, cancel) : throw new NotSupportedException("this agent's version does not support the request; upgrade it"),
    };

    PodRunner Find(string @namespace, string pod) => pods.Find(@namespace, pod) ?? throw new FileNotFoundException($"pod {@namespace}/{pod} is not on this node");

    async Task StatusesAsync(Asker asker, RemovedPodStatuses request, CancellationToken cancel)
    {
        foreach (var pod in removed.StatusesOf(request.Uids))
            await asker.SendAsync(new Frame { Data = pod.ToMessage().ToByteString() }, cancel);
    }

    async Task VerifyAsync(Asker asker, VerifyImagesRequest request, CancellationToken cancel)
    {
        foreach (var image in await verification.RunAsync(request, cancel))
            await asker.SendAsync(new Frame { Data = image.ToByteString() }, cancel);
    }

    async Task KubeletAsync(Asker asker, KubeletRequest request, CancellationToken cancel)
    {
        foreach (var part in (await kubelet.GetAsync(request, cancel)).Chunk(FrameBytes))
            await asker.SendAsync(new Frame { Data = UnsafeByteOperations.UnsafeWrap(part) }, cancel);
    }

    async Task HeldPortsAsync(Asker asker, HeldPortsRequest request, CancellationToken cancel)
    {
        foreach (var port in await Task.Run(() => HostListeners.At(new(options.NetworkNamespace), request.Ports.ToHashSet()), cancel))
            await asker.SendAsync(new Frame { Data = port.ToByteString() }, cancel);
    }

    static async Task LogsAsync(Asker asker, LogsRequest request, Func<CancellationToken, IAsyncEnumerable<ReadOnlyMemory<byte>>> read, CancellationToken cancel)
    {
        // A log that is followed ends when nobody looks on any more.
        using var gone = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var listening = CancelWhenAsync(asker.HungUpAsync(), gone);
        try
        {
            await foreach (var text in Gather(read(gone.Token), request.ConfirmOpen))
                await asker.SendAsync(new Frame { Data = UnsafeByteOperations.UnsafeWrap(text) }, cancel);
        }
        finally
        {
            await gone.CancelAsync();
            await listening;
        }
    }

    static async Task CancelWhenAsync(Task hungUp, CancellationTokenSource gone)
    {
        await Task.WhenAny(hungUp, Task.Delay(Timeout.Infinite, gone.Token));
        await gone.CancelAsync();
    }

    /// <param name="owesFrame">Whether the first pause yields a frame even if it is empty. A log is open by then.</param>
    static async IAsyncEnumerable<ReadOnlyMemory<byte>> Gather(IAsyncEnumerable<ReadOnlyMemory<byte>> pieces, bool owesFrame)
    {
        using MemoryStream gathered = new();
        var next = pieces.GetAsyncEnumerator();
        try
        {
            var more = next.MoveNextAsync();
            while (true)
            {
                // Send what is there as soon as the log pauses, or a frame is full.
                if ((gathered.Length > 0 || owesFrame) && (!more.IsCompleted || gathered.Length >= FrameBytes))
                {
                    yield return gathered.ToArray();
                    gathered.SetLength(0);
                    owesFrame = false;
                }

                if (!await more)
                    break;
                gathered.Write(next.Current.Span);
                more = next.MoveNextAsync();
            }

            if (gathered.Length > 0)
                yield return gathered.ToArray();
        }
        finally
        {
            await next.DisposeAsync();
        }
    }

    async Task ImportAsync(Asker asker, ImportImageStart start, CancellationToken cancel)
    {
        var archive = images.NewIncoming();
        try
        {
            await using (FileStream file = new(archive, FileMode.CreateNew, FileAccess.Write))
            {
                await foreach (var data in asker.ReceiveAsync(cancel))
                {
                    if (file.Length > options.ImageLimits.LayerBytes)
                        throw new ImageException(ImageFault.Invalid, $"the archive is longer than {options.ImageLimits.LayerBytes} bytes");
                    await file.WriteAsync(data, cancel);
                }
            }

            foreach (var (name, digest) in await images.ImportAsync(archive, start.Name.Length > 0 ? start.Name : null, cancel))
            {
                pods.ImageArrived(name);
                ImportedImage image = new() { Node = options.NodeName, Name = name, Digest = digest };
                await asker.SendAsync(new Frame { Data = image.ToByteString() }, cancel);
            }
        }
        finally
        {
            File.Delete(archive);
        }
    }

    [LoggerMessage(140, LogLevel.Information, "call {Id} was interrupted: {Why}")]
    private static partial void LogCallBroken(ILogger log, string id, string why);
}
