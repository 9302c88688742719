using System.Text.Json;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Volumes.Inventory;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>Records the built-in volumes that the node reports.</summary>
sealed partial class AgentSession
{
    NodeInventory? _inventory;
    bool _isInventoryStored = true;

    static NodeInventory? InventoryIn(string json)
    {
        try
        {
            return json.Length == 0 ? null : NodeInventory.Parse(json);
        }
        catch (JsonException invalid)
        {
            throw RpcErrors.Invalid(invalid.Message);
        }
    }

    IReadOnlyList<Operation> InventoryWrites(ClusterState state, string node) =>
        InventoryReport.Decide(state, node, _inventory, clock.GetUtcNow(), new Ids(Random.Shared.Next()));

    async Task TakeInventoryAsync(NodeSession session, string json, CancellationToken token)
    {
        if (InventoryIn(json) is { } reported)
            (_inventory, _isInventoryStored) = (reported, false);
        if (_isInventoryStored)
            return;
        try
        {
            var operations = InventoryWrites(store.Current, session.Node);
            _isInventoryStored = operations.Count == 0 || await WriteAsync(session, operations, token);
        }
        catch (StoreUnavailableException)
        {
            // Retried at the next heartbeat. The store logs why.
        }
    }
}
