using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Garbage;

/// <summary>
/// Removes the finalizers of upstream's own controllers, which come with exported manifests. What they protect is
/// protected by <see cref="Deletion"/> here, so they go once nothing but finalizers holds the object.
/// </summary>
public sealed record UpstreamFinalizers(ResourceKey Key) : GarbageTask
{
    public override string Subject => $"upstream finalizers of {Key}";

    public override Plan Reconcile(ClusterState state, DateTimeOffset now, TimeSpan nodeLease) =>
        state.Find(Key) is { } held && AreDue(held)
            ? new(
                [new Update(held.WithFinalizers(held.Metadata.Finalizers.Where(each => !IsUpstream(each))))],
                $"removes {string.Join(", ", held.Metadata.Finalizers.Where(IsUpstream))}"
            )
            : Plan.Nothing;

    internal static bool AreDue(Resource resource) =>
        resource.AwaitsFinalizers() && resource.Metadata.Finalizers.Any(IsUpstream);

    static bool IsUpstream(string finalizer) =>
        finalizer
            is "kubernetes.io/pvc-protection"
                or "kubernetes.io/pv-protection"
                or "kubernetes.io/pv-controller"
                or "service.kubernetes.io/load-balancer-cleanup"
                or "batch.kubernetes.io/job-tracking";
}
