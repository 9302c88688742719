using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile.Volumes.Inventory;

namespace Orchestrator.Reconcile.Volumes.Replication;

/// <summary>Chooses the node of a group's new standby.</summary>
sealed class StandbyPlacement(ClusterState state, ReplicaGroup group)
{
    const string ZoneLabel = "topology.kubernetes.io/zone";
    const int MaxReasons = 3;

    /// <summary>The copies that a promotion or restore has displaced, if one node has them all.</summary>
    public IReadOnlyList<PersistentVolume> FormerPrimaries =>
        field ??= [
            .. (
                from member in @group.Members
                from volume in state.All<PersistentVolume>(PersistentVolume.KindName)
                where volume.Annotation(VolumeAnnotations.ReplacedBy) == VolumeOwnership.PlaceOf(member.Volume)
                where volume.IsReplicated() && volume.Spec.ClaimRef?.Key == member.Claim.Key
                where volume.NodeName() != @group.Node
                select volume
            )
                .GroupBy(volume => volume.NodeName())
                .FirstOrDefault(same => same.Count() == group.Members.Count)
                ?.AsEnumerable()
                ?? [],
        ];

    /// <summary>Best first: in another zone, with a former primary, without another standby, with the most free space.</summary>
    public IEnumerable<Node> Candidates() =>
        Others()
            .Where(node => Refusal(node) is null)
            .OrderBy(IsInSameZone)
            .ThenBy(node => FormerPrimaries is not [var former, ..] || former.NodeName() != node.Name)
            .ThenBy(node => group.Standbys.Any(set => set.Node == node.Name))
            .ThenByDescending(node => ReplicaSupport.Available(state, node.Name))
            .ThenBy(node => node.Name, StringComparer.Ordinal);

    public string WhyNone() =>
        Others().Select(Refusal).Take(MaxReasons).ToList() is [_, ..] reasons
            ? string.Join("; ", reasons)
            : "the cluster has no other node";

    public bool HasOtherZone() => !Others().All(IsInSameZone);

    /// <summary>A node without the label is in no known zone, and so is no better than the primary's.</summary>
    public bool IsInSameZone(Node node) =>
        node.Metadata.Labels.GetValueOrDefault(ZoneLabel) is not { } zone
        || zone == state.Find<Node>(Node.KindName, "", group.Node)?.Metadata.Labels.GetValueOrDefault(ZoneLabel, zone);

    /// <summary>Why the group's pods could never run there; null if they could. Free CPU and memory change, and do not count.</summary>
    public string? Mismatch(Node node)
    {
        var platforms = ImagePlatforms.Of(state);
        var pod = group.Pods.FirstOrDefault(pod =>
            !pod.IsBeingDeleted()
            && (
                !pod.Spec.MatchesNode(node)
                || platforms?.Allows(pod.Spec, node) == false
                || node.Spec.Taints.Any(taint =>
                    taint.Effect != TaintEffect.PreferNoSchedule
                    && !taint.Key.StartsWith("node.kubernetes.io/", StringComparison.Ordinal) // these pass
                    && !pod.Spec.Tolerations.Any(each => each.Tolerates(taint))
                )
            )
        );
        return pod is not null ? $"pod {pod.Name} can't run on node {node.Name}"
            : group.Members.Any(each => VolumeChoice.ClassOf(state, each.Claim)?.Allows(node) == false)
                ? $"the allowedTopologies of its class exclude node {node.Name}"
            : null;
    }

    IEnumerable<Node> Others() => state.All<Node>(Node.KindName).Where(node => node.Name != group.Node);

    string? Refusal(Node node) =>
        !node.IsReady() || !RestoreEpoch.HasReported(state, node.Name) ? $"node {node.Name} is not ready"
        : node.Spec.Unschedulable ? $"node {node.Name} is cordoned"
        : Mismatch(node)
            ?? ReplicaSupport.Refusal(
                state,
                node.Name,
                group.Members.Sum(each => ReplicatedVolumes.ImageBytes(each.Volume))
            );
}
