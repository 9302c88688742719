using Orchestrator.Model.Pods;

namespace Orchestrator.Model.Nodes;

/// <summary>What in a pod's spec limits the nodes that it can move to.</summary>
public static class NodeConstraints
{
    /// <summary>By selector, required affinity and taints. Capacity, readiness and cordons are not checked.</summary>
    public static bool MatchesNode(this PodSpec spec, Node node) =>
        spec.NodeSelector.All(pair => node.Metadata.Labels.GetValueOrDefault(pair.Key) == pair.Value)
        && spec.Affinity?.NodeAffinity?.RequiredDuringSchedulingIgnoredDuringExecution?.NodeSelectorTerms.Any(term =>
            term.Matches(node.Name, node.Metadata.Labels)
        ) != false
        && node.Spec.Taints.All(taint =>
            taint.Effect == TaintEffect.PreferNoSchedule || spec.Tolerations.Any(each => each.Tolerates(taint))
        );

    public static bool HasWritableHostPath(this PodSpec spec) =>
        spec.Volumes.Any(volume =>
            volume.HostPath is not null
            && spec.AllContainers()
                .SelectMany(each => each.VolumeMounts)
                .Any(mount => mount.Name == volume.Name && !mount.ReadOnly)
        );
}
