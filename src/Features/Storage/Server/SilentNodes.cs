using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;

namespace Orchestrator.Volumes;

/// <summary>Tells a node that stalls or restarts from one that is lost. Pure.</summary>
static class SilentNodes
{
    /// <summary>For how long after it stopped being ready a node is waited for.</summary>
    public static readonly TimeSpan Grace = ClusterTiming.Default.RestartGrace * 2;

    /// <summary>A node that the operation would use, and that is still within its grace; null if there is none.</summary>
    public static string? NeededBy(ClusterState state, IVolumeOperation operation, DateTimeOffset now)
    {
        if (operation.MayLoseWrites())
            return null;
        var source = (state.Find(operation.ClaimKey()) as PersistentVolumeClaim)?.NodeName();
        var target = (operation as VolumeMove)?.Spec.Node ?? (operation as VolumeRestore)?.Spec.Node;
        var nodes = state.All<Node>(Node.KindName).ToList();
        var lacksTarget = operation is not VolumeBackup && !nodes.Exists(each => each.IsReady() && each.Name != source);
        return nodes
            .Find(each => (each.Name == source || each.Name == target || lacksTarget) && IsSilent(each, now))
            ?.Name;
    }

    static bool IsSilent(Node node, DateTimeOffset now) =>
        !node.IsReady()
        && (now - node.Status.Conditions.Find(NodeConditions.Ready)?.LastTransitionTime)?.Duration() < Grace;
}
