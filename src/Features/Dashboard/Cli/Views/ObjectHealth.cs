using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Cli.Dashboard.Views;

sealed record ReplicaCounts(int Desired, int Ready, int Updated);

/// <summary>The colour of an object in lists and on the map, from that object alone.</summary>
static class ObjectHealth
{
    const string Ok = "ok",
        Progress = "progress",
        Warning = "warning",
        Error = "error",
        Idle = "idle";

    /// <summary>Null for a kind that has no such state.</summary>
    public static string? Of(Resource resource) =>
        resource switch
        {
            { Metadata.DeletionTimestamp: not null } => Idle,
            Pod pod => OfPod(pod),
            Node node when !node.IsReady() => Error,
            Node node => node.Spec.Unschedulable || NodeConditions.Pressures.Any(node.Status.Conditions.IsTrue)
                ? Warning
                : Ok,
            Job job => job.IsFailed() ? Error
            : job.IsComplete() ? Idle
            : Progress,
            CronJob cron => cron.Spec.Suspend ? Idle : Ok,
            Deployment deployment when IsFalse(deployment.Status.Conditions, DeploymentConditions.Progressing) => Error,
            PersistentVolumeClaim claim => claim.IsBound() ? Ok : Warning,
            PersistentVolume volume => volume.Status.Phase == VolumePhase.Bound ? Ok : Idle,
            IVolumeOperation { Status.Phase: var phase } => phase switch
            {
                VolumeOperationPhase.Succeeded => Ok,
                VolumeOperationPhase.Failed => Error,
                _ => Progress,
            },
            VolumeBackupSchedule schedule when schedule.Status.Conditions.IsTrue(VolumeBackupScheduleStatus.Overdue) =>
                Error,
            VolumeBackupSchedule schedule => schedule.Spec.Suspend ? Idle : Ok,
            Ingress ingress => IsFalse(ingress.Status.Conditions, IngressStatus.Served) ? Error : Ok,
            HttpRoute route => route.Status.Parents.Any(parent =>
                parent.Conditions.Any(each => each.Status == ConditionStatus.False)
            )
                ? Error
                : Ok,
            _ => ReplicasOf(resource) switch
            {
                null => null,
                { Desired: 0 } => Idle,
                { Ready: 0 } => Error,
                var counts when counts.Updated < counts.Desired => Progress,
                var counts => counts.Ready < counts.Desired ? Warning : Ok,
            },
        };

    public static ReplicaCounts? ReplicasOf(Resource resource) =>
        resource switch
        {
            Deployment each => new(each.Spec.Replicas ?? 1, each.Status.ReadyReplicas, each.Status.UpdatedReplicas),
            StatefulSet each => new(each.Spec.Replicas ?? 1, each.Status.ReadyReplicas, each.Status.UpdatedReplicas),
            ReplicaSet each => new(each.Spec.Replicas ?? 1, each.Status.ReadyReplicas, each.Status.Replicas),
            DaemonSet { Status: var status } => new(
                status.DesiredNumberScheduled,
                status.NumberReady,
                status.UpdatedNumberScheduled
            ),
            Job job => new(job.Spec.Completions ?? 1, job.Status.Succeeded, job.Spec.Completions ?? 1),
            _ => null,
        };

    static string OfPod(Pod pod)
    {
        if (pod.IsTerminal())
            return pod.Status.Phase == PodPhase.Succeeded ? Idle : Error;
        if (pod.IsReady())
            return Ok;
        if (pod.Status.InitContainerStatuses.Concat(pod.Status.ContainerStatuses).Any(IsFailing))
            return Error;
        return IsFalse(pod.Status.Conditions, PodConditions.PodScheduled) || pod.HasBeenReady() ? Warning : Progress;
    }

    static bool IsFailing(ContainerStatus container) =>
        container.State
            is { Waiting.Reason: not (null or "ContainerCreating" or "PodInitializing") }
                or { Terminated.ExitCode: not 0 };

    static bool IsFalse(IReadOnlyList<Condition> conditions, string type) =>
        conditions.Find(type)?.Status == ConditionStatus.False;
}
