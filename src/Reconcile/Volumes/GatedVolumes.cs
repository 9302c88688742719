using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Reconcile.Volumes.Moves;

namespace Orchestrator.Reconcile.Volumes;

/// <summary>
/// Applies <see cref="ClaimGate"/> to what one node is sent: the volume of a blocked claim is marked as held. Leaving
/// out the pod instead would stop it if it already runs.
/// </summary>
public sealed class GatedVolumes(string node)
{
    readonly HashSet<ResourceKey> _claims = [];
    bool _blocks;

    /// <summary>The object as the node gets it.</summary>
    public Resource? Find(ClusterState state, ResourceKey key)
    {
        var stored = state.Find(key);
        if (
            stored is not PersistentVolume { Spec.ClaimRef: { } owner } volume
            || state.Find(owner.Key) is not PersistentVolumeClaim claim
        )
            return stored;
        _claims.Add(claim.Key);
        var elsewhere =
            from pod in state.In<Pod>(Pod.KindName, claim.Namespace)
            where
                pod.Spec.NodeName is { } other
                && other != node
                && !pod.IsTerminal()
                && !pod.AwaitsFinalizers()
                && pod.Uses(claim)
            select (pod.Name, pod.Spec.NodeName);
        if (VolumeHold.HolderOf(volume) is not null || ClaimGate.WhyBlocked(state, claim, elsewhere) is not { } reason)
            return volume;
        _blocks = true;
        return volume.WithAnnotation(VolumeHold.Annotation, $"claim {claim.Name}, which {reason}");
    }

    /// <summary>Whether a change of an object that the node is not sent can alter what <see cref="Find"/> has returned.</summary>
    public bool DependsOn(Change change) => _claims.Count > 0 && (DependsOn(change.Before) || DependsOn(change.After));

    bool DependsOn(Resource? resource) =>
        resource switch
        {
            PersistentVolume { Spec.ClaimRef: { } owner } => _claims.Contains(owner.Key),
            Pod { Spec.Volumes.Count: > 0 } pod => pod.Spec.NodeName != node
                && (_blocks || pod.IsBeingDeleted())
                && pod.Claims().Any(_claims.Contains),
            Node => _blocks,
            Record => _blocks || resource.Key == RestoreEpoch.RewindKey,
            _ => false,
        };
}
