using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Storage;

/// <summary>Tells what was written before the last cluster restore, by the jump that a restore gives the revision.</summary>
public static class RestoreEpoch
{
    /// <summary>A restore advances the revision by at least this.</summary>
    public const long Revisions = 1_000_000_000;

    /// <summary>Starts the name of the record of each node's volumes.</summary>
    public const string InventoryPrefix = "volumes-";

    public static bool IsBeforeRestore(ClusterState state, long revision) =>
        revision / Revisions < state.Revision / Revisions;

    public static ResourceKey InventoryKey(string node) => new(Record.KindName, "", InventoryPrefix + node);

    /// <summary>False if the cluster was restored, and the node has not reported its volumes since.</summary>
    public static bool HasReported(ClusterState state, string node) =>
        !IsBeforeRestore(state, state.Find(InventoryKey(node))?.Metadata.Revision() ?? 0);

    /// <summary>The nodes that have not been back since a restore. They may hold volumes that the state lacks.</summary>
    public static IEnumerable<string> AwaitedNodes(ClusterState state) =>
        from node in state.Revision < Revisions ? [] : state.All<Node>(Node.KindName)
        where node.Status.SessionEpoch > 0 && IsBeforeRestore(state, node.Status.SessionEpoch)
        where !HasReported(state, node.Name)
        select node.Name;
}
