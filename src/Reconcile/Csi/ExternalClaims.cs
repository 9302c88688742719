using System.Globalization;
using System.Text.Json;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Schema;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile.Volumes;

namespace Orchestrator.Reconcile.Csi;

/// <summary>
/// Binds claims to external volumes, and hands those of an external class to its provisioner, by the annotations that
/// upstream's external-provisioner waits for.
/// </summary>
public static class ExternalClaims
{
    public const string ProvisionerAnnotation = "volume.kubernetes.io/storage-provisioner";

    const string BetaProvisionerAnnotation = "volume.beta.kubernetes.io/storage-provisioner";
    const string BoundAnnotation = "pv.kubernetes.io/bind-completed";
    const string SelectedAtAnnotation = "volume.orchestrator/selected-at";

    /// <summary>A provisioner removes the selected node when it has no room there. It is asked again after this.</summary>
    static readonly TimeSpan Retry = TimeSpan.FromSeconds(30);

    /// <returns>Null for a claim that <see cref="ClaimReconciler"/> looks after.</returns>
    public static Plan? Reconcile(ClusterState state, PersistentVolumeClaim claim, DateTimeOffset now)
    {
        if (claim.IsBeingDeleted() || ClaimState.Of(state, claim) is ClaimState.Switching)
            return null;
        if (claim.Spec.VolumeName is { } name)
        {
            return
                state.Find<PersistentVolume>(PersistentVolume.KindName, "", name) is { } named
                && named.IsExternal()
                && VolumeChoice.Refusal(state, claim, name) is null
                ? Bind(state, claim, named)
                : null;
        }

        var offered = VolumeChoice.Offered(state, claim);
        var provider = ExternalStorage.ExternalClassOf(state, claim);
        if (provider is null && !offered.Any(volume => volume.IsExternal()))
            return null;
        var waits = VolumeChoice.ClassOf(state, claim)?.VolumeBindingMode == VolumeBindingMode.WaitForFirstConsumer;
        var node = ClaimReconciler.FirstUser(state, claim)?.Spec.NodeName is { } on
            ? state.Find<Node>(Node.KindName, "", on)
            : null;
        if (waits && node is null)
            return offered is [{ Spec.ClaimRef.Uid: not null } own] && own.IsExternal()
                ? Bind(state, claim, own)
                : Plan.Nothing;

        var chosen = offered.FirstOrDefault(volume => node is null || volume.IsOn(node) || volume.IsBoundTo(claim));
        if (chosen is not null)
            return chosen.IsExternal() ? Bind(state, claim, chosen) : null;
        return provider is null ? null : Provision(state, claim, provider, waits ? node?.Name : null, now);
    }

    static Plan Bind(ClusterState state, PersistentVolumeClaim claim, PersistentVolume volume)
    {
        if (volume.IsBoundTo(claim) && claim.Status.Phase == ClaimPhase.Bound)
            return RecordUse(state, claim, volume);
        // Without a node: an agent of an earlier release would take a volume named pvc-UID for a directory to create.
        return ClaimMachine.Apply(state, claim.Key, new ClaimEvent.Bind(volume, null)).ToPlan($"gets {volume.Name}");
    }

    /// <summary>The claim with what upstream's sidecars expect of a bound one.</summary>
    internal static PersistentVolumeClaim AsBound(PersistentVolumeClaim claim, PersistentVolume volume) =>
        claim with
        {
            Metadata = claim.Annotated((BoundAnnotation, "yes"), (SelectedAtAnnotation, null)).Metadata,
            Status =
                volume.Spec.OtherFields?.TryGetValue(ExternalStorage.AttributesClassField, out var attributes) == true
                    ? claim.Status with
                    {
                        OtherFields = WithAttributesClass(claim.Status, attributes),
                    }
                    : claim.Status,
        };

    /// <summary>So that a LUN which has lost its filesystem is not formatted again.</summary>
    static Plan RecordUse(ClusterState state, PersistentVolumeClaim claim, PersistentVolume volume) =>
        volume.Status.Usage != VolumeUsage.Used
        && ExternalSource.Of(volume.Spec) is IscsiSource
        && state.In<Pod>(Pod.KindName, claim.Namespace).Any(pod => pod.Status.PodIp is not null && pod.Uses(claim))
            ? new(
                [new UpdateStatus(volume with { Status = volume.Status with { Usage = VolumeUsage.Used } })],
                $"{volume.Name} is used"
            )
            : Plan.Nothing;

    /// <param name="node">Null if the class binds at once.</param>
    static Plan Provision(
        ClusterState state,
        PersistentVolumeClaim claim,
        StorageClass provider,
        string? node,
        DateTimeOffset now
    )
    {
        var notes = claim.Metadata.Annotations;
        var isAsked = notes.GetValueOrDefault(ProvisionerAnnotation) == provider.Provisioner;
        if (isAsked && claim.SelectedNode() == node)
            return Plan.Nothing;
        if (
            claim.SelectedNode() is null
            && DateTimeOffset.TryParse(
                notes.GetValueOrDefault(SelectedAtAnnotation),
                CultureInfo.InvariantCulture,
                out var last
            )
            && last <= now
            && now < last + Retry
        )
            return new Plan([], NextCheck: last + Retry);
        var asked = claim.Annotated(
            (ProvisionerAnnotation, provider.Provisioner),
            (BetaProvisionerAnnotation, provider.Provisioner),
            (PersistentVolumeClaim.NodeAnnotation, node),
            (SelectedAtAnnotation, node is null ? null : now.ToString("u", CultureInfo.InvariantCulture))
        );
        return new Plan([new Update(asked)], $"asks {provider.Provisioner} for a volume");
    }

    /// <param name="changes">A null value removes the annotation.</param>
    internal static Resource Annotated(this Resource resource, params (string Name, string? Value)[] changes)
    {
        var annotations = resource.Metadata.Annotations.ToDictionary();
        foreach (var (name, value) in changes)
        {
            if (value is null)
                annotations.Remove(name);
            else
                annotations[name] = value;
        }

        return resource with
        {
            Metadata = resource.Metadata with { Annotations = annotations },
        };
    }

    static Dictionary<string, JsonElement> WithAttributesClass(Extensible status, JsonElement name) =>
        new(status.OtherFields ?? []) { ["currentVolumeAttributesClassName"] = name };
}
