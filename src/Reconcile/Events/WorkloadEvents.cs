using Orchestrator.Model.Autoscaling;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Services;

namespace Orchestrator.Reconcile.Events;

/// <summary>What controllers did. Most of it is recorded on the owner of the object that changed.</summary>
static class WorkloadEvents
{
    public static IEnumerable<Occurrence> Of(Change change, ClusterState state) =>
        OfDependent(change, state)
            .Concat(
                change.After switch
                {
                    ReplicaSet set => OfReplicas(change)
                        .Concat(OfReplicaSet(change.Before as ReplicaSet, set, change.Author, state)),
                    ReplicationController => OfReplicas(change),
                    StatefulSet set => Refused(change, set.Spec.Template, state),
                    DaemonSet set => Refused(change, set.Spec.Template, state),
                    Job job => Refused(change, job.Spec.Template, state)
                        .Concat(OfJob(change.Before as Job, job, state)),
                    HorizontalPodAutoscaler scaler => OfAutoscaler(change.Before as HorizontalPodAutoscaler, scaler),
                    PersistentVolumeClaim claim => OfClaim(change.Before as PersistentVolumeClaim, claim, state),
                    Unstructured endpoints when change.Key.Kind == EndpointsReconciler.KindName => OfEndpoints(
                        endpoints,
                        change.Author
                    ),
                    _ => [],
                }
            );

    /// <summary>A pod or Job that the controller of its owner created or deleted.</summary>
    static IEnumerable<Occurrence> OfDependent(Change change, ClusterState state)
    {
        var isDeleted =
            change.Before is { Metadata.DeletionTimestamp: null }
            && change.After is null or { Metadata.DeletionTimestamp: not null };
        if (
            (change.Before is not null && !isDeleted)
            || (change.After ?? change.Before) is not ((Pod or Job) and var dependent)
        )
            yield break;
        if (OwnerOf(dependent, state) is not { } owner || change.Author != $"{owner.Kind}s")
            yield break;
        var what = dependent is Job ? $"job {dependent.Name}" : $"pod: {dependent.Name}";
        yield return isDeleted
            ? Normal(owner, "SuccessfulDelete", $"Deleted {what}")
            : Normal(owner, "SuccessfulCreate", $"Created {what}");
    }

    static IEnumerable<Occurrence> OfReplicas(Change change) =>
        ReplicaOwner.From(change.After) is { } set
        && ChangeEvents.Became(
            ReplicaOwner.From(change.Before)?.Status.Conditions,
            set.Status.Conditions,
            ReplicaSetConditions.ReplicaFailure,
            ConditionStatus.True
        )
            is { } failure
            ? [Warning(set.Resource, "FailedCreate", $"Error creating: {failure.Message}")]
            : [];

    static IEnumerable<Occurrence> OfReplicaSet(ReplicaSet? before, ReplicaSet set, string author, ClusterState state)
    {
        if (author != nameof(Controller.Deployments) || OwnerOf(set, state) is not { } deployment)
            yield break;

        var cause = set.Metadata.Annotations.GetValueOrDefault(RolloutAnnotations.Failed);
        if (cause is not null && before?.Metadata.Annotations.ContainsKey(RolloutAnnotations.Failed) == false)
            yield return Warning(
                deployment,
                "RolledBack",
                $"Rolled back to the last complete revision: {set.Name} (revision {RolloutAnnotations.RevisionOf(set)}) failed with {cause}"
            );
        var (from, to) = (before is null ? 0 : before.Spec.Replicas ?? 1, set.Spec.Replicas ?? 1);
        if (from != to)
            yield return Normal(
                deployment,
                "ScalingReplicaSet",
                $"Scaled {(to > from ? "up" : "down")} replica set {set.Name} from {from} to {to}"
            );
    }

    // Unlike a ReplicaSet, these have no condition that says so.
    static IEnumerable<Occurrence> Refused(Change change, PodTemplate template, ClusterState state)
    {
        if (change.After is not { } owner || change.Before?.Metadata.Generation == owner.Metadata.Generation)
            yield break;
        if (NewPods.Refusal(template, Limits.Of(state, owner.Namespace)) is { } refusal)
            yield return Warning(owner, "FailedCreate", $"Error creating: {refusal}");
    }

    static IEnumerable<Occurrence> OfJob(Job? before, Job job, ClusterState state)
    {
        if (before is null)
            yield break;
        var wasSuspended = before.Status.Conditions.IsTrue(JobConditions.Suspended);
        if (job.Status.Conditions.IsTrue(JobConditions.Suspended) != wasSuspended)
            yield return wasSuspended
                ? Normal(job, "Resumed", "Job resumed")
                : Normal(job, "Suspended", "Job suspended");
        if (before.IsFinished() || !job.IsFinished())
            yield break;
        yield return job.IsFailed() && job.Status.Conditions.Find(JobConditions.Failed) is { } failed
            ? Warning(job, failed.Reason ?? JobConditions.Failed, failed.Message ?? "Job failed")
            : Normal(job, "Completed", "Job completed");
        if (OwnerOf(job, state) is CronJob cron)
            yield return Normal(
                cron,
                "SawCompletedJob",
                $"Saw completed job: {job.Name}, condition: {(job.IsFailed() ? JobConditions.Failed : JobConditions.Complete)}"
            );
    }

    static IEnumerable<Occurrence> OfAutoscaler(HorizontalPodAutoscaler? before, HorizontalPodAutoscaler scaler)
    {
        const string Component = "horizontal-pod-autoscaler";
        var status = scaler.Status;
        if (before is not null && status.LastScaleTime != before.Status.LastScaleTime)
            yield return Occurrence.Normal(
                scaler,
                Component,
                "SuccessfulRescale",
                $"New size: {status.DesiredReplicas}; was {status.CurrentReplicas}"
            );
        if (
            ChangeEvents.Became(
                before?.Status.Conditions,
                status.Conditions,
                AutoscalerConditions.AbleToScale,
                ConditionStatus.False
            ) is
            { Reason: { } reason } unable
        )
            yield return Occurrence.Warning(scaler, Component, reason, unable.Message ?? reason);
    }

    static IEnumerable<Occurrence> OfClaim(
        PersistentVolumeClaim? before,
        PersistentVolumeClaim claim,
        ClusterState state
    )
    {
        if (
            before is { Spec.VolumeName: null }
            && claim.NodeName() is not null
            && claim.Spec.VolumeName == PersistentVolume.ProvisionedPrefix + claim.Metadata.Uid
        )
            yield return Occurrence.Normal(
                claim,
                VolumeChoice.ClassOf(state, claim)?.Provisioner ?? "persistentvolume-controller",
                "ProvisioningSucceeded",
                $"Provisioned volume {claim.Spec.VolumeName} on node {claim.NodeName()}"
            );
        const string asked = Csi.ExternalClaims.ProvisionerAnnotation;
        if (
            before?.Metadata.Annotations.ContainsKey(asked) == false
            && claim.Metadata.Annotations.TryGetValue(asked, out var provisioner)
        )
            yield return Occurrence.Normal(
                claim,
                "persistentvolume-controller",
                "ExternalProvisioning",
                $"Waiting for the external provisioner {provisioner} to create a volume"
            );
    }

    static IEnumerable<Occurrence> OfEndpoints(Unstructured endpoints, string author)
    {
        if (author != nameof(Controller.Endpoints) && EndpointsMirror.Problem(endpoints) is { } problem)
            yield return Occurrence.Warning(
                endpoints,
                "endpoint-slice-mirroring-controller",
                "InvalidEndpoints",
                problem
            );
    }

    static Resource? OwnerOf(Resource dependent, ClusterState state) =>
        dependent.Metadata.Controller() is { } reference ? state.OwnerOf(dependent, reference) : null;

    static Occurrence Normal(Resource workload, string reason, string message) =>
        Occurrence.Normal(workload, ControllerOf(workload), reason, message);

    static Occurrence Warning(Resource workload, string reason, string message) =>
        Occurrence.Warning(workload, ControllerOf(workload), reason, message);

    static string ControllerOf(Resource workload) =>
        workload is ReplicationController ? "replication-controller" : $"{workload.Kind.ToLowerInvariant()}-controller";
}
