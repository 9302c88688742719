using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile.Volumes.Moves;

namespace Orchestrator.Reconcile.Volumes;

/// <summary>Sized volumes follow their claims' requests. The capacity changes once the node has grown the volume.</summary>
public static class VolumeGrowth
{
    /// <summary>A volume that no pod has mounted may not exist yet, and grows afterwards.</summary>
    public static IEnumerable<(PersistentVolumeClaim Claim, PersistentVolume Volume)> Due(ClusterState state) =>
        from each in Sized(state)
        where each.Volume.Status.Usage == VolumeUsage.Used && each.Claim.RequestedBytes() > each.Volume.LimitBytes()
        select each;

    /// <summary>Clears the errors of requests that were taken back.</summary>
    public static IEnumerable<Operation> ClearErrors(ClusterState state) =>
        from each in Sized(state)
        where
            each.Volume.Metadata.Annotations.ContainsKey(SizedVolumes.ResizeError)
            && each.Claim.RequestedBytes() <= each.Volume.LimitBytes()
        select new Update(each.Volume.WithAnnotation(SizedVolumes.ResizeError, null));

    /// <param name="claim">With the request that the node was given.</param>
    public static IReadOnlyList<Operation> Grown(PersistentVolumeClaim claim, PersistentVolume volume)
    {
        var grown = volume.WithAnnotation(SizedVolumes.ResizeError, null) with
        {
            Spec = volume.Spec with { Capacity = claim.Spec.Resources.Requests },
        };
        return [new Update(grown), ClaimReconciler.BoundStatus(claim, grown)];
    }

    static IEnumerable<(PersistentVolumeClaim Claim, PersistentVolume Volume)> Sized(ClusterState state) =>
        from volume in state.All<PersistentVolume>(PersistentVolume.KindName)
        where volume.Spec.ClaimRef is not null && volume.LimitBytes() > 0
        let claim = state.Find(volume.Spec.ClaimRef!.Key) as PersistentVolumeClaim // checked above
        where claim is not null && volume.IsBoundTo(claim)
        select (claim, volume);
}
