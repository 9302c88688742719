using Orchestrator.Contracts;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;

namespace Orchestrator.ApiServer.Nodes;

/// <summary>A node knows its volumes by name. Whose they are is in the store.</summary>
public static class ClaimUsage
{
    /// <summary>With their claims filled in. A volume that is not on that node is left out.</summary>
    public static IReadOnlyList<VolumeMetrics> Of(ClusterState state, NodeMetrics node) =>
        [
            .. from usage in node.Volumes.DistinctBy(each => each.Volume)
            let volume = state.Find<PersistentVolume>(PersistentVolume.KindName, "", usage.Volume)
            where volume is not null && (volume.NodeName() ?? node.Node) == node.Node
            let claim = VolumeChoice.PhaseOf(state, volume) == VolumePhase.Bound ? volume.Spec.ClaimRef : null
            select new VolumeMetrics(usage) { Namespace = claim?.Namespace ?? "", Claim = claim?.Name ?? "" },
        ];
}
