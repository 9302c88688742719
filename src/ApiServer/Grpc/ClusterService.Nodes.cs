using Grpc.Core;
using Orchestrator.Contracts;

namespace Orchestrator.ApiServer.Grpc;

/// <summary>The verbs that are answered by a node's agent: the servers only carry the bytes.</summary>
public sealed partial class ClusterService
{
    public override async Task Logs(LogsRequest request, IServerStreamWriter<LogsReply> responseStream, ServerCallContext context)
    {
        AuthorizeStream(context, "get", KeyOf(Model.Pods.Pod.KindName, request.Namespace, request.Pod), "log");
        var isRemoved = request.RemovedUid.Length > 0;
        var (pod, node) = await (isRemoved ? RemovedPodAsync(request, context) : PlacedAsync(request.Namespace, request.Pod, "it has no logs", context.CancellationToken));
        var asked = request.Clone();
        asked.Namespace = pod.Namespace;
        asked.Container = ContainerOf(pod, asked.Container);
        await using var call = await calls.StartAsync(node, isRemoved ? new Call { RemovedPodLogs = asked } : new Call { Logs = asked }, context.CancellationToken);
        context.User().Audit?.Write(200, isComplete: false);
        await foreach (var data in call.ReadAsync(context.CancellationToken))
            await responseStream.WriteAsync(new LogsReply { Text = data }, context.CancellationToken);
    }

    public override async Task<ImportImageReply> ImportImage(IAsyncStreamReader<ImportImageRequest> requestStream, ServerCallContext context)
    {
        var token = context.CancellationToken;
        if (!await requestStream.MoveNext(token) || requestStream.Current.Start is not { } start)
            throw RpcErrors.Invalid("the first message of an import must name the image and the nodes");
        if (images is null) return await base.ImportImage(requestStream, context);
        var archive = requestStream.ReadAllAsync(token).Select(message => message.Data);
        return await RpcErrors.Translated(() => images.ImportAsync(context.User(), start, archive, token));
    }
}
