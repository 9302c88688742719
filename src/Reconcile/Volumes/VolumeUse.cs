using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;

namespace Orchestrator.Reconcile.Volumes;

/// <summary>
/// Tracks whether a volume has ever been mounted. The store holds that fact, so it survives the loss of the node's
/// disk and is part of every backup.
/// </summary>
public static class VolumeUse
{
    /// <summary>How long after its claim a controller may create the first pod of the same apply.</summary>
    static readonly TimeSpan SameApply = TimeSpan.FromSeconds(3);

    /// <summary>Marks a bound volume as used once its node has set up a pod with it.</summary>
    public static Plan Record(ClusterState state, PersistentVolumeClaim claim, PersistentVolume volume)
    {
        if (volume.Status.Usage == VolumeUsage.Used)
            return Plan.Nothing;
        var user = state.In<Pod>(Pod.KindName, claim.Namespace).FirstOrDefault(pod => HasMounted(pod, claim));
        if (user is null)
            return Plan.Nothing;
        var used = volume with { Status = volume.Status with { Usage = VolumeUsage.Used } };
        return new Plan([new UpdateStatus(used)], $"{volume.Name} is used by {user.Name}");
    }

    /// <summary>Marks a local volume as unused in the command that binds it for the first time.</summary>
    public static IEnumerable<Operation> OnBind(PersistentVolume volume)
    {
        if (volume is not { Status.Usage: null, Spec: { Local: not null, ClaimRef: null or { Uid: null } } })
            yield break;
        // The update earlier in the command checks the revision, and changes it.
        yield return new UpdateStatus(
            volume with
            {
                Metadata = volume.Metadata with { ResourceVersion = null },
                Status = volume.Status with { Usage = VolumeUsage.Unused },
            }
        );
    }

    /// <summary>Whether the cluster's objects say that the volume which a pod is about to mount may hold data.</summary>
    /// <param name="volume">Null if its object was deleted, or the servers do not send it.</param>
    public static bool WasUsed(Pod pod, PersistentVolumeClaim claim, PersistentVolume? volume)
    {
        if (pod.Status.PodIp is not null)
            return true;
        if (volume is null)
            return claim.Status.Phase == ClaimPhase.Lost;
        return volume.Status.Usage is { } usage ? usage == VolumeUsage.Used : !IsFirstPod(pod, claim, volume);
    }

    // Earlier releases record no usage. They bind a volume only when a pod needs it, so every later pod finds it used.
    static bool IsFirstPod(Pod pod, PersistentVolumeClaim claim, PersistentVolume volume)
    {
        if (volume.Spec.Local is null && volume.Name != PersistentVolume.ProvisionedPrefix + claim.Metadata.Uid)
            return false;
        var created = pod.Metadata.CreationTimestamp;
        return created <= volume.Metadata.CreationTimestamp || created <= claim.Metadata.CreationTimestamp + SameApply;
    }

    // A pod gets its address when its volumes are ready. A finished pod may belong to an earlier claim of this name.
    static bool HasMounted(Pod pod, PersistentVolumeClaim claim) =>
        pod.Status.PodIp is not null
        && pod.Spec.NodeName == claim.NodeName()
        && pod.Claims().Contains(claim.Key)
        && (!pod.IsTerminal() || pod.Metadata.CreationTimestamp >= claim.Metadata.CreationTimestamp);
}
