using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile.Volumes.Moves;
using Orchestrator.Reconcile.Volumes.Replication;

namespace Orchestrator.Reconcile.Volumes;

/// <summary>A volume that is to go.</summary>
/// <param name="Node">Who has to take the directory away first; null when that node is no longer of the cluster.</param>
public sealed record ReclaimedVolume(PersistentVolume Volume, string? Node);

/// <summary>
/// Which released volumes go with what is in them: those whose policy says so, once no pod is left that may still write there. Source: Kubernetes, "Reclaiming".
/// </summary>
public static class Reclaim
{
    public static IReadOnlyList<ReclaimedVolume> Due(ClusterState state) =>
    [
        .. from volume in state.All<PersistentVolume>(PersistentVolume.KindName)
           where volume.Status.Phase == VolumePhase.Released && VolumeChoice.IsReclaimed(volume)
               && volume.IsUsable() && !volume.AwaitsFinalizers() && !IsUsed(state, volume)
               && !(VolumeSwitch.IsIncoming(volume) && VolumeSwitch.BeingWritten(state).Contains(volume.Name))
               && !volume.IsStandby() && !StandbySet.Consumes(state, volume)
           let node = volume.NodeName()
           select new ReclaimedVolume(volume, node is not null && state.Find<Node>(Node.KindName, "", node) is not null ? node : null),
    ];

    /// <summary>
    /// Whether a pod may have the volume of a claim that is gone. It keeps what its claim had when it began: one that is older than a claim of the same name has the volume of the claim before.
    /// </summary>
    /// <param name="claim">The claim that is gone.</param>
    /// <param name="next">When the claim was made that has its name now; null when there is none.</param>
    public static bool Uses(Pod pod, ResourceKey claim, DateTimeOffset? next) =>
        pod.Namespace == claim.Namespace && pod.Claims().Contains(claim) && (next is null || pod.Metadata.CreationTimestamp <= next);

    /// <summary>The same for one volume, since a claim may have had several. A pod that stays has its claim's present one, unless it is the older of the two.</summary>
    /// <param name="present">The claim that has the name now.</param>
    public static bool MayMount(Pod pod, ResourceKey claim, PersistentVolumeClaim? present, string volume) => pod.Claims().Contains(claim)
        && (present?.Spec.VolumeName is not { } its ? Uses(pod, claim, present?.Metadata.CreationTimestamp)
            : its == volume || pod.IsBeingDeleted() || pod.Metadata.CreationTimestamp < present.Metadata.CreationTimestamp);

    static bool IsUsed(ClusterState state, PersistentVolume volume)
    {
        // Its status may be behind; and a claim may be on it that was brought back from the history.
        if (volume.Spec.ClaimRef is not { Uid: not null } reference) return true;
        if (state.In<PersistentVolumeClaim>(PersistentVolumeClaim.KindName, reference.Namespace).Any(each => each.Spec.VolumeName == volume.Name && each.NodeName() is not null)) return true;
        var claim = reference.Key;
        var next = state.Find<PersistentVolumeClaim>(claim.Kind, claim.Namespace, claim.Name);
        return state.In<Pod>(Pod.KindName, claim.Namespace).Any(pod => pod.Spec.NodeName is not null && !pod.AwaitsFinalizers() && MayMount(pod, claim, next, volume.Name));
    }
}
