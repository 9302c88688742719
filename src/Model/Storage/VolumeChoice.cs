using Orchestrator.Model.Pods;
using Orchestrator.Model.Schema;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Storage;

/// <summary>Which volumes a claim can get. The scheduler goes by it for a pod's node, the reconciler for the volume there. Source: Kubernetes, "Persistent Volumes", Binding.</summary>
public static class VolumeChoice
{
    /// <summary>For a claim that names none: those that are reserved for it, or else the free ones of its class; the smallest first.</summary>
    public static IReadOnlyList<PersistentVolume> Offered(ClusterState state, PersistentVolumeClaim claim)
    {
        if (ProvisionedFor(state, claim) is { } provisioned) return [provisioned];
        var fitting = state.All<PersistentVolume>(PersistentVolume.KindName).Where(volume => volume.Spec.ClaimRef?.Uid is null && !volume.IsBeingDeleted() && IsSupported(volume) && Fits(volume, claim))
            .OrderBy(volume => volume.Spec.Capacity.GetValueOrDefault(ResourceNames.Storage)).ThenBy(volume => volume.Name, StringComparer.Ordinal).ToList();
        if (fitting.FindAll(volume => volume.Spec.ClaimRef?.Key == claim.Key) is [_, ..] reserved) return reserved;
        if (Survivor(state, claim) is { } survivor) return [survivor];
        return fitting.FindAll(volume => volume.Spec.ClaimRef is null && (volume.Spec.StorageClassName ?? "") == (claim.Spec.StorageClassName ?? "")
            && claim.Spec.Selector?.Matches(volume.Metadata.Labels) != false
            && !state.All<PersistentVolumeClaim>(PersistentVolumeClaim.KindName).Any(other => other.Spec.VolumeName == volume.Name));
    }

    /// <summary>The newest volume that a claim of this name had when the cluster's state was lost.</summary>
    public static PersistentVolume? Survivor(ClusterState state, PersistentVolumeClaim claim) => state.All<PersistentVolume>(PersistentVolume.KindName)
        .Where(volume => volume.Annotation(VolumeAnnotations.Recovery) == VolumeAnnotations.AwaitsClaim && volume.Spec.ClaimRef?.Key == claim.Key
            && Refusal(state, claim, volume.Name) is null && WantsEarlierData(state, claim))
        .MaxBy(volume => volume.DataGeneration());

    /// <summary>Whether an unbound claim would rather wait for data of its name than get an empty directory.</summary>
    public static bool WantsEarlierData(ClusterState state, PersistentVolumeClaim claim) => claim.Spec.VolumeName is null && TakesBuiltIn(state, claim)
        && claim.Metadata.Controller()?.Kind != Pod.KindName && claim.Annotation(VolumeAnnotations.StartEmpty) != "true";

    /// <summary>Whether a directory is made for a claim that is offered none.</summary>
    public static bool CanBeProvisioned(ClusterState state, PersistentVolumeClaim claim) =>
        TakesBuiltIn(state, claim) && Provisioners.WhyNone(state, claim) is null;

    /// <summary>What a claim that is offered no volume lacks for a new one; null if nothing, or only a free PersistentVolume.</summary>
    public static string? WhyNotProvisioned(ClusterState state, PersistentVolumeClaim claim) =>
        TakesBuiltIn(state, claim) ? Provisioners.WhyNone(state, claim) : null;

    /// <summary>Whether an existing built-in volume would do for the claim.</summary>
    public static bool TakesBuiltIn(ClusterState state, PersistentVolumeClaim claim) =>
        claim.Spec.Selector is null && !claim.Spec.IsBlock()
        && ClassOf(state, claim)?.Provisioner != StorageClass.NoProvisioner
        && ExternalStorage.ExternalClassOf(state, claim) is null;

    /// <summary>A new claim without a class gets the newest one that is marked as the default.</summary>
    public static PersistentVolumeClaim WithDefaultClass(ClusterState state, PersistentVolumeClaim claim) =>
        claim.Spec.StorageClassName is null && !claim.Spec.HasExplicitEmpty("storageClassName")
        && state.All<StorageClass>(StorageClass.KindName).Where(each => each.IsDefault())
            .OrderByDescending(each => each.Metadata.CreationTimestamp ?? DateTimeOffset.MaxValue)
            .ThenBy(each => each.Name, StringComparer.Ordinal).FirstOrDefault() is { } chosen
            ? claim with { Spec = claim.Spec with { StorageClassName = chosen.Name } }
            : claim;

    /// <summary>Null when the claim names none, or one that is not there.</summary>
    public static StorageClass? ClassOf(ClusterState state, PersistentVolumeClaim claim) =>
        claim.Spec.StorageClassName is { } name ? state.Find<StorageClass>(StorageClass.KindName, "", name) : null;

    /// <summary>
    /// Why a claim can't have the volume that it names; null when it can. One that was retained goes to another claim of its namespace without more ado: its files were open to that namespace before.
    /// </summary>
    public static string? Refusal(ClusterState state, PersistentVolumeClaim claim, string name)
    {
        if (state.Find<PersistentVolume>(PersistentVolume.KindName, "", name) is not { } volume) return $"volume {name} not found";
        if (!IsSupported(volume))
            return $"volume {name} is not a hostPath, csi, nfs or iscsi volume, nor a local volume of one node";
        if (volume.IsBoundTo(claim)) return null;
        if (claim.Spec.IsBlock() != volume.Spec.IsBlock()) return $"volume {name} has another volumeMode";
        if (!HasAttributesOf(volume, claim)) return $"volume {name} has another volumeAttributesClassName";
        return volume.Spec.ClaimRef switch
        {
            { Uid: null } other when other.Key != claim.Key => $"volume {name} is reserved for {other.Namespace}/{other.Name}",
            { } other when PhaseOf(state, volume) == VolumePhase.Bound => $"volume {name} is bound to {other.Namespace}/{other.Name}",
            { } other when other.Key != claim.Key && claim.IsBound() && volume.IsBuiltIn() => $"volume {name} has data of claim {other.Namespace}/{other.Name} now",
            _ when volume.IsBeingDeleted() || IsReclaimed(volume) => $"volume {name} is being deleted",
            { } other when other.Namespace != claim.Namespace => $"volume {name} has data of namespace {other.Namespace}; remove its claimRef to release it",
            { Uid: not null } when !DataOwners.Owns(state, claim.Namespace, volume.Annotation(DataOwners.Owner)) =>
                $"volume {name} has data of an earlier namespace of this name; {DataOwners.HowToInherit(claim.Namespace)}",
            _ => Fits(volume, claim) ? null : $"volume {name} is smaller than the claim's request, or lacks one of its accessModes",
        };
    }

    /// <summary>Where a volume stands with the claims of now, whatever its status says yet.</summary>
    public static VolumePhase PhaseOf(ClusterState state, PersistentVolume volume) => volume.Spec.ClaimRef is not { Uid: not null } reference ? VolumePhase.Available
        : state.Find(reference.Key) is PersistentVolumeClaim claim && volume.IsBoundTo(claim) ? VolumePhase.Bound : VolumePhase.Released;

    /// <summary>Whether its files go when the claim that it has or had is gone.</summary>
    public static bool IsReclaimed(PersistentVolume volume) => !volume.IsStatic()
        && volume.Spec is { ClaimRef.Uid: not null, PersistentVolumeReclaimPolicy: ReclaimPolicy.Delete };

    static bool IsSupported(PersistentVolume volume) => volume.IsUsable() || volume.IsExternal();

    // An external provisioner writes the claim's uid into the volume that it creates.
    static PersistentVolume? ProvisionedFor(ClusterState state, PersistentVolumeClaim claim) =>
        state.All<PersistentVolume>(PersistentVolume.KindName)
            .FirstOrDefault(volume => volume.IsBoundTo(claim) && !volume.IsBeingDeleted() && IsSupported(volume));

    static bool HasAttributesOf(PersistentVolume volume, PersistentVolumeClaim claim) => !volume.IsExternal()
        || volume.Spec.ExtensionText(ExternalStorage.AttributesClassField)
            == claim.Spec.ExtensionText(ExternalStorage.AttributesClassField);

    static bool Fits(PersistentVolume volume, PersistentVolumeClaim claim) =>
        claim.Spec.IsBlock() == volume.Spec.IsBlock() && HasAttributesOf(volume, claim) && IsEnough(volume, claim);

    // A directory that the cluster has made is as large as its disk, whatever its first claim asked for.
    static bool IsEnough(PersistentVolume volume, PersistentVolumeClaim claim) =>
        !(volume.IsStatic() || volume.IsExternal())
        || (volume.Spec.Capacity.GetValueOrDefault(ResourceNames.Storage) >= claim.Spec.Resources.Requests.GetValueOrDefault(ResourceNames.Storage) && claim.Spec.AccessModes.All(volume.Spec.AccessModes.Contains));
}
