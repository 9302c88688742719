using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Reconcile.Volumes.Moves;

namespace Orchestrator.Reconcile.Volumes;

/// <summary>Applies <see cref="ClaimGate"/> to one node's claims. Leaving out a blocked pod instead would stop it if it already runs.</summary>
public sealed class ClaimVerdicts(string node)
{
    readonly HashSet<ResourceKey> _claims = [];
    bool _blocks;

    /// <summary>An agent of release 0.4 obeys only a hold of the volume.</summary>
    public bool MarksVolumes { get; init; }

    /// <summary>The objects as the node gets them, with a <see cref="ClaimVerdict"/> for each blocked claim.</summary>
    public IEnumerable<Resource> Contents(ClusterState state, IEnumerable<ResourceKey> keys)
    {
        var stored = keys.Select(state.Find).OfType<Resource>().ToList();
        var verdicts = stored
            .OfType<PersistentVolumeClaim>()
            .Select(claim => Of(state, claim))
            .OfType<ClaimVerdict>()
            .ToList();
        return MarksVolumes ? stored.Select(Marked) : stored.Concat(verdicts.Select(verdict => verdict.ToRecord()));

        Resource Marked(Resource resource) =>
            resource is PersistentVolume volume
            && VolumeHold.HolderOf(volume) is null
            && verdicts.Find(each => each.Claim == volume.Spec.ClaimRef?.Key) is { } verdict
                ? volume.WithAnnotation(VolumeHold.Annotation, $"claim {verdict.Claim.Name}, which {verdict.Reason}")
                : resource;
    }

    ClaimVerdict? Of(ClusterState state, PersistentVolumeClaim claim)
    {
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
        if (ClaimGate.WhyBlocked(state, claim, elsewhere) is not { } reason)
            return null;
        _blocks = true;
        return new(claim.Key, reason);
    }

    /// <summary>Whether a change of an object that the node is not sent can alter what <see cref="Contents"/> has returned.</summary>
    public bool DependsOn(Change change) => _claims.Count > 0 && (DependsOn(change.Before) || DependsOn(change.After));

    bool DependsOn(Resource? resource) =>
        resource switch
        {
            PersistentVolume { Spec.ClaimRef: { } owner } => _claims.Contains(owner.Key),
            Pod { Spec.Volumes.Count: > 0 } pod => pod.Spec.NodeName != node
                && (_blocks || pod.IsBeingDeleted())
                && pod.Claims().Any(_claims.Contains),
            Node or IVolumeOperation => _blocks,
            Record => _blocks || resource.Key == RestoreEpoch.RewindKey,
            _ => false,
        };
}
