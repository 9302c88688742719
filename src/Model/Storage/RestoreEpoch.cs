using System.Globalization;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Storage;

/// <summary>Tells what was written before the last cluster restore, which makes the revision jump, or the last rewind.</summary>
public static class RestoreEpoch
{
    /// <summary>A restore advances the revision by at least this.</summary>
    public const long Revisions = 1_000_000_000;

    /// <summary>Starts the name of the record of each node's volumes.</summary>
    public const string InventoryPrefix = "volumes-";

    /// <summary>Written when a node proves that the state has gone back without a restore.</summary>
    public static ResourceKey RewindKey { get; } = new(Record.KindName, "", "cluster-rewind");

    /// <summary>The first revision after the last restore or rewind; 0 if there was none.</summary>
    public static long Start(ClusterState state) =>
        Math.Max(state.Revision / Revisions * Revisions, state.Find(RewindKey)?.Metadata.Revision() ?? 0);

    public static string Id(ClusterState state) => Start(state).ToString(CultureInfo.InvariantCulture);

    public static bool IsBeforeRestore(ClusterState state, long revision) => revision < Start(state);

    public static ResourceKey InventoryKey(string node) => new(Record.KindName, "", InventoryPrefix + node);

    /// <summary>False if the cluster was restored, and the node has not reported its volumes since.</summary>
    public static bool HasReported(ClusterState state, string node) =>
        !IsBeforeRestore(state, state.Find(InventoryKey(node))?.Metadata.Revision() ?? 0);

    /// <summary>The nodes that have not been back since a restore. They may hold volumes that the state lacks.</summary>
    public static IEnumerable<string> AwaitedNodes(ClusterState state) =>
        from node in Start(state) == 0 ? [] : state.All<Node>(Node.KindName)
        where node.Status.SessionEpoch > 0 || node.Annotation(VolumeAnnotations.Expected) is not null
        where IsBeforeRestore(state, node.Status.SessionEpoch) && !HasReported(state, node.Name)
        select node.Name;
}
