using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Mesh;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>Records the node's WireGuard keys, and keeps agents that would send cleartext out of an encrypted cluster.</summary>
sealed partial class AgentSession
{
    bool _knowsEncryption;

    async Task CheckEncryptionAsync(ClusterState state, string name, CancellationToken token)
    {
        if (_knowsEncryption || MeshState.Of(state).Mode != EncryptionMode.On)
            return;
        await ReportAsync(
            name,
            node => HostReports.WithEncryption(node, false, EncryptionSwitch.Unsupported, clock.GetUtcNow()),
            token
        );
        throw new RpcException(
            new Status(StatusCode.FailedPrecondition, $"node {name} is rejected: {EncryptionSwitch.Unsupported}")
        );
    }

    Node WithEncryption(Node node, WireGuardReport? report, DateTimeOffset now)
    {
        var state = store.Current;
        var encrypts = report is { Encrypts: true } && MeshState.Of(state).Mode == EncryptionMode.On;
        return HostReports.WithEncryption(
            node,
            encrypts,
            EncryptionSwitch.ProblemOf(state, node.Name, _knowsEncryption, report),
            now
        );
    }

    async Task TakeKeysAsync(NodeSession session, WireGuardReport? report, CancellationToken token)
    {
        try
        {
            await CheckEncryptionAsync(store.Current, session.Node, token);
            if (NodeKeys.Decide(store.Current, session.Node, report) is [_, ..] operations)
                await WriteAsync(session, operations, token);
        }
        catch (StoreUnavailableException)
        {
            // Retried at the next heartbeat. The store logs why.
        }
    }
}
