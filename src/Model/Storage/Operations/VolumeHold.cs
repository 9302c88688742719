using Orchestrator.Model.State;

namespace Orchestrator.Model.Storage.Operations;

/// <summary>Keeps new pods off a claim while its volume is being replaced.</summary>
public static class VolumeHold
{
    /// <summary>On a PersistentVolume, which the claim's users can't edit: the operation, as <c>kind/name</c>.</summary>
    public const string Annotation = VolumeOperations.Group + "/held-by";

    public static string NameOf(IVolumeOperation operation) =>
        $"{operation.Key.Kind.ToLowerInvariant()}/{operation.Key.Name}";

    public static string? HolderOf(PersistentVolume? volume) =>
        volume?.Metadata.Annotations.GetValueOrDefault(Annotation);

    /// <summary>Why no pod may start on the claim, to follow "claim NAME"; null if pods may.</summary>
    public static string? Reason(ClusterState state, PersistentVolumeClaim claim)
    {
        if (claim.IsBound())
        {
            var volume = state.Find<PersistentVolume>(PersistentVolume.KindName, "", claim.Spec.VolumeName ?? "");
            return HolderOf(volume) is { } holder ? $"is held by {holder} until its volume is switched" : null;
        }

        // Also after a failure: an empty volume in place of the restored one would look like lost data.
        return state
            .In<VolumeRestore>(VolumeRestore.KindName, claim.Namespace)
            .Where(each => each.Spec.ClaimName == claim.Name && each.Status.Phase != VolumeOperationPhase.Succeeded)
            .MinBy(each => each.Status.IsFinished()) switch
        {
            null => null,
            { Status.Phase: VolumeOperationPhase.Failed } failed =>
                $"was not restored: restore it again, or delete {NameOf(failed)} to start with an empty volume",
            var running => $"is being restored by {NameOf(running)}",
        };
    }
}
