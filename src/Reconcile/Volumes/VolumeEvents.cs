using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Values;
using Orchestrator.Reconcile.Events;
using Orchestrator.Reconcile.Volumes.Inventory;

namespace Orchestrator.Reconcile.Volumes;

/// <summary>The Events of moves, backups, restores, resizes and the trash. They are the claim's, where there is one.</summary>
static class VolumeEvents
{
    const string Component = "volume-controller";

    public static IEnumerable<Occurrence> Of(Change change, ClusterState state) =>
        change switch
        {
            { Before: IVolumeOperation was, After: IVolumeOperation now } when !was.Status.IsFinished() => Finished(
                now,
                state.Find(now.ClaimKey()) ?? change.After
            ),
            { Before: VolumeBackupSchedule was, After: VolumeBackupSchedule now }
                when ChangeEvents.Became(
                    was.Status.Conditions,
                    now.Status.Conditions,
                    VolumeBackupScheduleStatus.Overdue,
                    ConditionStatus.True
                )
                    is { } overdue => [Occurrence.Warning(now, Component, "BackupOverdue", overdue.Message ?? "")],
            { Before: PersistentVolume was, After: PersistentVolume { Spec.ClaimRef: { } owner } now }
                when state.Find(owner.Key) is { } claim => Resized(was, now, claim),
            { Before: PersistentVolumeClaim { Spec.VolumeName: { } old }, After: PersistentVolumeClaim now }
                when now.NodeName() is { } node && now.Spec.VolumeName != old =>
            [
                Occurrence.Normal(
                    now,
                    Component,
                    "VolumeSwitched",
                    $"has volume {now.Spec.VolumeName} on node {node} in place of {old}"
                ),
            ],
            _ when NodeInventory.In(change.After) is { } inventory
                    && state.Find<Node>(Node.KindName, "", NodeInventory.NodeOf(change.Key)) is { } node => inventory
                .Evicted.Except(NodeInventory.In(change.Before)?.Evicted ?? [])
                .Select(each => Evicted(node, each)),
            _ => [],
        };

    static Occurrence Evicted(Node node, HeldVolume volume) =>
        Occurrence.Warning(
            node,
            Component,
            "TrashPurged",
            $"disk pressure: deleted volume {volume.Name}{(volume.Identity is { } of ? $" of claim {of.Namespace}/{of.Claim}" : "")} from the trash"
        );

    static IEnumerable<Occurrence> Finished(IVolumeOperation operation, Resource subject)
    {
        var (status, kind, name) = (operation.Status, operation.Key.Kind, VolumeHold.NameOf(operation));
        if (status.Phase == VolumeOperationPhase.Failed)
            yield return Occurrence.Warning(subject, Component, $"{kind}Failed", $"{name}: {status.Message}");
        if (status.Phase != VolumeOperationPhase.Succeeded)
            yield break;
        var result = operation switch
        {
            VolumeMove when status.DataTime is { } time => FormattableString.Invariant(
                $"promoted the standby on node {status.Node}, with the data of {time:u}"
            ),
            VolumeMove => $"the volume is on node {status.Node}",
            VolumeBackup => $"saved snapshot {status.Snapshot}",
            _ => $"restored snapshot {status.Snapshot} on node {status.Node}",
        };
        yield return Occurrence.Normal(subject, Component, $"{kind}Succeeded", $"{name}: {result}");
        if (operation is VolumeBackup && status.Message is { } warning)
            yield return Occurrence.Warning(subject, Component, "BackupRetentionFailed", $"{name}: {warning}");
    }

    static IEnumerable<Occurrence> Resized(PersistentVolume was, PersistentVolume now, Resource claim)
    {
        if (now.LimitBytes() > was.LimitBytes())
            yield return Occurrence.Normal(
                claim,
                Component,
                "VolumeResizeSuccessful",
                $"the volume has grown to {ByteSize.Text(now.LimitBytes())}"
            );
        if (
            now.Metadata.Annotations.GetValueOrDefault(SizedVolumes.ResizeError) is { } error
            && !was.Metadata.Annotations.ContainsKey(SizedVolumes.ResizeError)
        )
            yield return Occurrence.Warning(claim, Component, "VolumeResizeFailed", error);
    }
}
