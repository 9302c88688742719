using Grpc.Core;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.DynamicAdmission;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;

namespace Orchestrator.ApiServer.Grpc;

/// <summary>Authorizes the calls that have no counterpart in the Kubernetes API.</summary>
public sealed partial class ClusterService
{
    /// <summary>The request names no namespace, so the response has what the caller may list.</summary>
    public override async Task<MetricsReply> Metrics(MetricsRequest request, ServerCallContext context)
    {
        var reply = (await metrics.GatherAsync(context.CancellationToken)).Clone();
        var (state, visible) = (store.Current, VisibleTo(context));
        foreach (var node in reply.Nodes)
        {
            Keep(node.Pods, pod => MayList("pods", pod.Namespace));
            var volumes = ClaimUsage.Of(state, node);
            node.Volumes.Clear();
            node.Volumes.AddRange(volumes);
            Keep(node.Volumes, each =>
                visible.Lists(
                    each.Claim is "" ? PersistentVolume.KindName : PersistentVolumeClaim.KindName,
                    each.Namespace
                )
            );
            if (!MayList("nodes", ""))
                (node.CpuMillicores, node.CpuNanoseconds, node.MemoryBytes) = (0, 0, 0);
        }

        Keep(reply.Nodes, node => node.Pods.Count > 0 || node.Volumes.Count > 0 || MayList("nodes", ""));
        foreach (var ingress in reply.Ingresses)
            Keep(ingress.Requests, each => visible.Lists(Model.Services.Ingress.KindName, each.Ingress.Split('/')[0]));
        Keep(reply.Ingresses, ingress => ingress.Requests.Count > 0 || MayList("nodes", ""));
        Keep(reply.Replicas, each => visible.Lists(PersistentVolumeClaim.KindName, each.Namespace));
        return reply;

        bool MayList(string resource, string @namespace) =>
            Authorization.Allows(state, context.User(), new("list", "metrics.k8s.io", resource, @namespace));

        static void Keep<T>(Google.Protobuf.Collections.RepeatedField<T> items, Func<T, bool> wanted)
        {
            var kept = items.Where(wanted).ToList();
            items.Clear();
            items.AddRange(kept);
        }
    }

    Visibility VisibleTo(ServerCallContext context) => new(store.Current, pipeline.Registry, context.User());

    /// <summary>Fails if the caller may read nothing in the scope, since an empty response would look like no change.</summary>
    Scope Authorized(ServerCallContext context, Scope scope)
    {
        var visible = VisibleTo(context);
        var kind = scope.Kind
            ?? pipeline.Registry.All.FirstOrDefault(each => visible.Lists(each.StorageName, scope.Namespace))
            ?? KindOf(Pod.KindName);
        pipeline.Authorize(
            context.User(),
            new(scope.Name.Length > 0 ? "get" : "list", kind, scope.Namespace, scope.Name)
        );
        return scope with { Visible = visible };
    }

    /// <exception cref="RpcException">It is not allowed.</exception>
    void AuthorizeStream(ServerCallContext context, string verb, ResourceKey pod, string subresource)
    {
        try
        {
            pipeline.Authorize(context.User(), new(verb, "", "pods", pod.Namespace, pod.Name, subresource));
        }
        catch (Exception failure) when (RpcErrors.Translation(failure) is { } translated)
        {
            throw translated;
        }
    }

    Task<bool> AdmitAsync(ServerCallContext context, ConnectRequest request) =>
        RpcErrors.Translated(async () =>
        {
            await pipeline.AdmitConnectAsync(context.User(), request, context.CancellationToken);
            context.User().Audit?.Write(200, isComplete: false);
            return true;
        });
}
