using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Jobs;

/// <summary>The finalizer that keeps a deleted pod until its job has counted it.</summary>
static class JobTracking
{
    public static bool IsTracked(Resource pod) => pod.Metadata.Finalizers.Contains(Job.TrackingFinalizer);

    public static Resource Untracked(Resource pod) =>
        IsTracked(pod) ? pod.WithFinalizers(pod.Metadata.Finalizers.Where(each => each != Job.TrackingFinalizer)) : pod;

    /// <summary>Whether a job will remove the finalizer. If none will, the garbage collector does.</summary>
    public static bool IsAwaited(ClusterState state, Resource resource) =>
        resource is Pod
        && resource.Metadata.Controller() is { } reference
        && state.OwnerOf(resource, reference) is Job { Metadata.DeletionTimestamp: null } job
        && !job.IsManagedExternally();
}
