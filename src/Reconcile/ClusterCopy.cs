using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile;

/// <summary>
/// The mark of a cluster that was restored while the original may still run. Until it is activated, every controller
/// that acts outside the cluster stands still. It is a record, so no rollback removes it or brings it back.
/// </summary>
public static class ClusterCopy
{
    /// <summary>Ends the message of whatever a copy refuses.</summary>
    public const string Reason = "this cluster is a copy, until `orch cluster activate` makes it the real one";

    /// <summary>
    /// Beside a server's credentials, until it knows that its cluster is no copy. The edge process, which has no state and
    /// outlives the daemon, does not take the virtual IP while this file exists.
    /// </summary>
    public const string VipHoldFile = "vip-hold";

    public static ResourceKey Key { get; } = new(Record.KindName, "", "cluster-copy");

    public static bool IsCopy(this ClusterState state) => state.Find(Key) is not null;
}
