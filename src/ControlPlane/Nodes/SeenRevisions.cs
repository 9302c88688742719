using System.Text.Json.Serialization.Metadata;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile.Volumes.Inventory;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>
/// The sealed part of a watermark. A rewound cluster soon passes <paramref name="Revision"/> again, but the node's own
/// objects stay behind until it connects.
/// </summary>
/// <param name="Epoch">The <see cref="RestoreEpoch.Start"/>.</param>
sealed record SeenRevisions(
    string Cluster,
    string NodeName,
    DateTimeOffset Time,
    long Epoch,
    long Revision,
    long Session,
    long Inventory,
    long Member
) : IJsonRecord<SeenRevisions>
{
    static JsonTypeInfo<SeenRevisions> IJsonRecord<SeenRevisions>.Json => ControlPlaneJson.Default.SeenRevisions;

    public static SeenRevisions Of(ClusterState state, string node, DateTimeOffset now) =>
        new(
            VolumeIdentity.ClusterOf(state),
            node,
            now,
            RestoreEpoch.Start(state),
            state.Revision,
            state.Find<Node>(Node.KindName, "", node)?.Status.SessionEpoch ?? 0,
            state.Find(RestoreEpoch.InventoryKey(node))?.Metadata.Revision() ?? 0,
            state.Find(MemberRecord.KeyOf(node))?.Metadata.Revision() ?? 0
        );

    /// <param name="state">From a quorum read, since a lagging server is behind too.</param>
    public bool ProvesRewind(ClusterState state, string node)
    {
        var stored = Of(state, node, Time);
        // A node's first report after a restore or rewind creates its inventory again.
        var isKnown =
            Epoch < stored.Epoch
            || (!RestoreEpoch.HasReported(state, node) && !IsLaterThanRestore(state))
            || state.Find(RestoreEpoch.InventoryKey(node))?.Metadata.CreationTimestamp > Time;
        // A Node and its inventory may have been deleted, but a removed member keeps its record.
        return (Cluster, NodeName) == (stored.Cluster, node)
            && !isKnown
            && (
                Revision > stored.Revision
                || Member > stored.Member
                || (Session > stored.Session && stored.Session > 0)
                || (Inventory > stored.Inventory && stored.Inventory > 0)
            );
    }

    // Two restores of one backup have the same epoch, so only the time of other nodes' first reports tells them apart.
    bool IsLaterThanRestore(ClusterState state) =>
        state
            .Records(RestoreEpoch.InventoryPrefix)
            .Any(inventory =>
                !RestoreEpoch.IsBeforeRestore(state, inventory.Metadata.Revision())
                && inventory.Metadata.CreationTimestamp < Time
            );
}
