using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Workloads;

namespace Orchestrator.ApiServer.Grpc;

/// <summary>Pods that are gone. The store's history says which there were and where; their nodes know how they ended.</summary>
public sealed partial class ClusterService
{
    /// <summary>In one response: this many of the newest that failed, and as many of the newest others.</summary>
    const int MaxRemovedPods = 10;

    /// <summary>The latest removals of a namespace that are searched; each has to be decoded.</summary>
    const int MaxSearchedPods = 3000;

    /// <summary>The stored status does for a node that takes longer.</summary>
    static readonly TimeSpan FinalStatusTimeout = TimeSpan.FromSeconds(2);

    public override Task<RemovedPodsReply> RemovedPods(RemovedPodsRequest request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            var owner = KeyOf(request.Kind, request.Namespace, request.Name);
            pipeline.Authorize(context.User(), new("list", KindOf(Pod.KindName), owner.Namespace));
            var removed = (await RemovedAsync(owner.Namespace, null, context))
                .Where(each => BelongsTo(each.Pod, owner))
                .GroupBy(each => PodEnding.Of(each.Pod.Status).IsFailure)
                .SelectMany(group => group.Take(MaxRemovedPods))
                .OrderByDescending(each => each.At)
                .ToList();
            var asked = removed.Select(each => each.Pod).GroupBy(pod => pod.Spec.NodeName!); // only placed pods are listed
            var final = (
                await Task.WhenAll(asked.Select(node => FinalStatusesAsync(node.Key, node, context.CancellationToken)))
            )
                .SelectMany(pods => pods)
                .ToList();
            var reply = new RemovedPodsReply();
            foreach (var (pod, at) in removed)
            {
                var told = final.Find(each =>
                    each.Spec.NodeName == pod.Spec.NodeName && each.Metadata.Uid == pod.Metadata.Uid
                );
                reply.Pods.Add(
                    new RemovedPod
                    {
                        Pod = (told is null ? pod : pod with { Status = told.Status }).ToUserMessage(),
                        UnixMilliseconds = at.ToUnixTimeMilliseconds(),
                        KeptOnNode = told is not null,
                    }
                );
            }

            return reply;
        });

    /// <exception cref="RpcException">The history has no such pod.</exception>
    async Task<(Pod Pod, string Node)> RemovedPodAsync(LogsRequest request, ServerCallContext context)
    {
        var key = KeyOf(Pod.KindName, request.Namespace, request.Pod);
        var removed = await RpcErrors.Translated(() => RemovedAsync(key.Namespace, key.Name, context));
        var pod = removed
            .Select(each => each.Pod)
            .FirstOrDefault(pod => pod.Key == key && pod.Metadata.Uid == request.RemovedUid)
            ?? throw RpcErrors.NotFound(key);
        return (pod, pod.Spec.NodeName!); // only placed pods are listed
    }

    /// <summary>The pods that had a node, newest removal first.</summary>
    async Task<IEnumerable<(Pod Pod, DateTimeOffset At)>> RemovedAsync(
        string @namespace,
        string? name,
        ServerCallContext context
    )
    {
        var (present, visible) = (await store.ReadAsync(context.CancellationToken), VisibleTo(context));
        var removed =
            from past in store.Changes(
                new(@namespace, Pod.KindName, name) { OnlyDeletions = true },
                0,
                present.Revision
            )
            let change = past.Read()
            where
                change is { Before: Pod { Spec.NodeName: not null }, After: null }
                && !visible.IsOfEarlierTenant(change.Before)
            select ((Pod)change.Before!, past.Time); // matched above
        return removed.Take(MaxSearchedPods);
    }

    // By names, because the owners may be gone too. A Deployment's ReplicaSets and a CronJob's Jobs have its name and a suffix.
    static bool BelongsTo(Pod pod, ResourceKey owner)
    {
        if (pod.Namespace != owner.Namespace)
            return false;
        if (owner.Kind == Pod.KindName)
            return pod.Name == owner.Name || pod.Metadata.Uid == owner.Name;
        if (pod.Metadata.Controller() is not { } controller)
            return false;
        return
            (owner.Kind, controller.Kind)
                is
                    (Deployment.KindName, ReplicaSet.KindName)
                    or
                    (CronJob.KindName, Job.KindName)
            ? controller.Name[..Math.Max(0, controller.Name.LastIndexOf('-'))] == owner.Name
            : controller.Kind == owner.Kind && controller.Name == owner.Name;
    }

    /// <summary>Each with the node that told it. A node that is away or of an earlier release tells none, which the response shows.</summary>
    async Task<List<Pod>> FinalStatusesAsync(string node, IEnumerable<Pod> pods, CancellationToken token)
    {
        List<Pod> told = [];
        if (store.Current.Find<Model.Nodes.Node>(Model.Nodes.Node.KindName, "", node)?.IsReady() != true)
            return told;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(token);
        timeout.CancelAfter(FinalStatusTimeout);
        try
        {
            var question = new RemovedPodStatuses { Uids = { pods.Select(pod => pod.Metadata.Uid) } };
            await using var call = await calls.StartAsync(
                node,
                new Call { RemovedPodStatuses = question },
                timeout.Token
            );
            await foreach (var data in call.ReadAsync(timeout.Token))
                told.Add(
                    ResourceMessage.Parser.ParseFrom(data).ToResource<Pod>() with
                    {
                        Spec = new PodSpec { NodeName = node },
                    }
                );
            return told;
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException && !token.IsCancellationRequested)
        {
            return told;
        }
    }
}
