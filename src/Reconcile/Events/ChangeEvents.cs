using Orchestrator.Model.Autoscaling;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Services;
using Orchestrator.Reconcile.Volumes;

namespace Orchestrator.Reconcile.Events;

/// <summary>
/// Derives Events from the changes in the store. Controllers, the scheduler and agents record none themselves, so none
/// of them can be held up by an Event, and agents of every release are covered.
/// </summary>
public static class ChangeEvents
{
    /// <summary>The authors of commands that are told apart here.</summary>
    public const string SchedulerAuthor = "Scheduler";

    /// <inheritdoc cref="SchedulerAuthor"/>
    public const string NodeMonitorAuthor = "NodeMonitor";

    /// <summary>Whether a change is of a kind that has Events. Quick enough to ask of every change.</summary>
    public static bool Concerns(Change change) =>
        (change.After ?? change.Before)
            is Pod
                or Node
                or ReplicaSet
                or ReplicationController
                or StatefulSet
                or DaemonSet
                or Job
                or CronJob
                or HorizontalPodAutoscaler
                or PersistentVolumeClaim
                or PersistentVolume
                or IVolumeOperation
                or VolumeBackupSchedule
                or Ingress
        || change.Key.Kind == EndpointsReconciler.KindName
        || Volumes.Inventory.NodeInventory.IsRecord(change.Key);

    /// <param name="state">The state at the change or later.</param>
    public static IEnumerable<Occurrence> Of(Change change, ClusterState state) =>
        WorkloadEvents
            .Of(change, state)
            .Concat(VolumeEvents.Of(change, state))
            .Concat(
                change switch
                {
                    { After: Pod pod } => PodEvents.Of(change.Before as Pod, pod, change.Author, state),
                    { After: Node node } => NodeEvents.Of(change.Before as Node, node),
                    { After: Ingress ingress } => IngressEvents.Of(change.Before as Ingress, ingress),
                    _ => [],
                }
            );

    /// <summary>The condition if its status is this one now, and was another before.</summary>
    internal static Condition? Became(
        IReadOnlyList<Condition>? before,
        IReadOnlyList<Condition> after,
        string type,
        ConditionStatus status
    ) => after.Find(type) is { } now && now.Status == status && before?.Find(type)?.Status != status ? now : null;
}
