using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Nodes;

/// <summary>What ties a pod to its node. Free capacity, readiness and cordons pass, so they do not count.</summary>
public static class PodMobility
{
    /// <summary>Why no other node can run the pod while its own may still do so; null if one can.</summary>
    /// <param name="ignoresAccessModes">For a pod whose fence frees its volumes.</param>
    public static string? Obstacle(ClusterState state, Pod pod, bool ignoresAccessModes = false)
    {
        var claims = ClaimsOf(state, pod).Where(claim => claim.IsBound()).ToList();
        if (claims.Find(claim => claim.NodeName() == pod.Spec.NodeName) is { } local)
            return $"the volume of its claim {local.Name} is on this node";
        if (
            !ignoresAccessModes
            && claims.Find(claim => claim.NodeName() is null && !AllowsSeveralNodes(claim)) is { } exclusive
        )
            return $"it may still write to its ReadWriteOnce claim {exclusive.Name}";
        if (pod.Spec.Volumes.Any(volume => ExternalSource.Of(volume, "") is IscsiSource { ReadOnly: false }))
            return "it may still write to its iSCSI volume";
        if (NamesItsNode(state, pod))
            return "its template names this node";
        var volumes = claims
            .Select(claim => ExternalStorage.VolumeOf(claim, state.Find))
            .OfType<PersistentVolume>()
            .ToList();
        var platforms = ImagePlatforms.Of(state);
        return state
            .All<Node>(Node.KindName)
            .Any(node =>
                node.Name != pod.Spec.NodeName
                && pod.Spec.MatchesNode(node)
                && platforms?.Allows(pod.Spec, node) != false
                && (!node.UsesCri() || CriSupport.Obstacle(pod, pod.Status.MovableVolumes) is null)
                && volumes.TrueForAll(each => each.IsOn(node))
            )
            ? null
            : "no other node matches it";
    }

    public static bool NamesItsNode(ClusterState state, Pod pod) =>
        pod.Metadata.Controller() is { } reference
        && WorkloadTraits.TemplateOf(state.OwnerOf(pod, reference))?.Spec.NodeName is not null;

    /// <summary>Whether a copy elsewhere would be a second writer, or would write to another directory.</summary>
    public static bool HasSingleWriterVolume(ClusterState state, Pod pod) =>
        ClaimsOf(state, pod)
            .Any(claim => !AllowsSeveralNodes(claim) || ExternalStorage.VolumeOf(claim, state.Find) is null)
        || pod.Spec.HasWritableHostPath();

    static bool AllowsSeveralNodes(PersistentVolumeClaim claim) =>
        claim.Spec.AccessModes is [AccessMode.ReadOnlyMany]
        || claim.Spec.AccessModes.Contains(AccessMode.ReadWriteMany);

    // Without ephemeral volumes, of which each pod gets its own.
    static IEnumerable<PersistentVolumeClaim> ClaimsOf(ClusterState state, Pod pod) =>
        pod.Claims().Select(state.Find).OfType<PersistentVolumeClaim>().Where(claim => !claim.IsControlledBy(pod));
}
