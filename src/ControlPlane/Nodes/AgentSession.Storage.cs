using Orchestrator.Contracts;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile.Csi;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>Writes what a heartbeat says of CSI drivers and volumes. The next one repeats what fails now.</summary>
sealed partial class AgentSession
{
    async Task TakeAsync(NodeSession session, StorageReport report, CancellationToken token)
    {
        var state = store.Current;
        if (state.Find<Node>(Node.KindName, "", session.Node) is not { } node)
            return;
        List<NodeDriver> drivers =
        [
            .. report.Drivers.Select(each => new NodeDriver(each.Name, each.NodeId, each.MaxVolumes, each.Topology)),
        ];
        IEnumerable<IEnumerable<Operation>> commands =
        [
            NodeStorage.Drivers(state, node, drivers, () => Guid.NewGuid().ToString()),
            .. report.Released.Select(each => NodeStorage.Released(state, node.Name, each.Name, each.Revision)),
            .. report.Expanded.Select(each =>
                state.Find<PersistentVolumeClaim>(PersistentVolumeClaim.KindName, each.Namespace, each.Name)
                    is { } claim
                && claim.Metadata.Uid == each.Uid
                    ? NodeStorage.Expanded(state, node.Name, claim, each.Bytes, each.Error, clock.GetUtcNow())
                    : []
            ),
        ];
        try
        {
            var due = commands.Select(each => each.ToList()).Where(operations => operations.Count > 0);
            await Task.WhenAll(due.Select(operations => WriteAsync(session, operations, token)));
        }
        catch (StoreUnavailableException)
        {
            // As said above.
        }
    }
}
