using Orchestrator.Model.State;

namespace Orchestrator.Model.Storage.Operations;

/// <summary>Keeps new pods off a claim while its volume is being replaced.</summary>
public static class VolumeHold
{
    /// <summary>On a PersistentVolume, which the claim's users can't edit: the operation, as <c>kind/name</c>.</summary>
    public const string Annotation = VolumeOperations.Group + "/held-by";

    const int MaxNodesNamed = 5;

    public static string NameOf(IVolumeOperation operation) =>
        $"{operation.Key.Kind.ToLowerInvariant()}/{operation.Key.Name}";

    public static string? HolderOf(PersistentVolume? volume) =>
        volume?.Metadata.Annotations.GetValueOrDefault(Annotation);

    /// <summary>The volumes that a rollback or an adoption has reserved for existing claims, until the switch.</summary>
    public static IEnumerable<(PersistentVolumeClaim Claim, PersistentVolume Volume)> Reservations(
        ClusterState state
    ) =>
        from volume in state.All<PersistentVolume>(PersistentVolume.KindName)
        where volume.Spec.ClaimRef is { Uid: null } && volume.IsBuiltIn() && !volume.IsBeingDeleted()
        let claim = state.Find(volume.Spec.ClaimRef!.Key) as PersistentVolumeClaim // checked above
        where
            claim is not null && volume.Annotation(VolumeAnnotations.AdoptedBy) is { } uid && uid == claim.Metadata.Uid
        select (claim, volume);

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
            null => MissingData(state, claim),
            { Status.Phase: VolumeOperationPhase.Failed } failed =>
                $"was not restored: restore it again, or delete {NameOf(failed)} to start with an empty volume",
            var running => $"is being restored by {NameOf(running)}",
        };
    }

    static string? MissingData(ClusterState state, PersistentVolumeClaim claim)
    {
        var reason =
            claim.Annotation(VolumeAnnotations.DataLost) is { } lost ? $"has lost its data: {lost}"
            : RestoreEpoch.AwaitedNodes(state).Take(MaxNodesNamed).ToList() is [_, ..] nodes
                ? $"may have data on {string.Join(", ", nodes)}, not seen since the cluster was restored; "
                    + "rejoin each, or give it up with `orch node rm`"
            : null;
        return
            reason is null
            || !VolumeChoice.WantsEarlierData(state, claim)
            || VolumeChoice.Offered(state, claim).Count > 0
            ? null
            : $"{reason}. {HowToStartEmpty(claim)}";
    }

    public static string HowToStartEmpty(PersistentVolumeClaim claim) =>
        $"To start without data: orch annotate -n {claim.Namespace} pvc/{claim.Name} {VolumeAnnotations.StartEmpty}=true";
}
