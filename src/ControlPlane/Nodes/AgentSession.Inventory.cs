using System.Text.Json;
using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.Contracts;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Volumes.Inventory;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>Records the built-in volumes that the node reports.</summary>
sealed partial class AgentSession
{
    NodeInventory? _inventory;
    bool _isInventoryStored = true;
    Watermark? _presented;

    public required Watermarks Watermarks { get; init; }

    /// <summary>The present state, which records any rewind that the node's watermark proves.</summary>
    async Task<ClusterState> ReadForOpeningAsync(string node, CancellationToken token)
    {
        var (state, now) = (await store.ReadAsync(token), clock.GetUtcNow());
        if (Watermarks.Rewind(state, node, _presented, now, NewUid) is not [_, ..] operations)
            return state;
        if (
            await store.WriteAsync(new Command(NewUid(), now, $"node/{node}") { Operations = operations }, token)
            is not Applied
        )
            throw RpcErrors.Unavailable("the cluster changed while its rewind was recorded; retry");
        LogRewound(node, state.Revision);
        return await store.ReadAsync(token);
    }

    static string NewUid() => Guid.NewGuid().ToString();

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
        if (RestoreEpoch.IsBeforeRestore(store.Current, session.Epoch))
            throw RpcErrors.Unavailable("the cluster's state was rewound; open a new session");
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

    [LoggerMessage(
        7799,
        LogLevel.Error,
        "The cluster's state was rewound: node {Node} has seen changes that revision {Revision} lacks"
    )]
    partial void LogRewound(string node, long revision);
}
