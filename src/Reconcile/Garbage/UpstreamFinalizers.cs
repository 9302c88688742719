using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Jobs;

namespace Orchestrator.Reconcile.Garbage;

/// <summary>
/// Removes the finalizers of upstream's own controllers, which come with exported manifests. What they protect is
/// protected by <see cref="Deletion"/> here, so they go once nothing but finalizers holds the object.
/// </summary>
public sealed record UpstreamFinalizers(ResourceKey Key) : GarbageTask
{
    public override string Subject => $"upstream finalizers of {Key}";

    public override Plan Reconcile(ClusterState state, DateTimeOffset now, TimeSpan nodeLease) =>
        state.Find(Key) is { } held && Due(state, held) is [_, ..] due
            ? new(
                [new Update(held.WithFinalizers(held.Metadata.Finalizers.Except(due)))],
                $"removes {string.Join(", ", due)}"
            )
            : Plan.Nothing;

    internal static bool AreDue(ClusterState state, Resource resource) => Due(state, resource).Length > 0;

    static string[] Due(ClusterState state, Resource resource) =>
        resource.AwaitsFinalizers()
            ?
            [
                .. resource.Metadata.Finalizers.Where(each =>
                    IsUpstream(each) || (each == Job.TrackingFinalizer && !JobTracking.IsAwaited(state, resource))
                ),
            ]
            : [];

    static bool IsUpstream(string finalizer) =>
        finalizer
            is "kubernetes.io/pvc-protection"
                or "kubernetes.io/pv-protection"
                or "kubernetes.io/pv-controller"
                or "service.kubernetes.io/load-balancer-cleanup";
}
