using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Servers;

/// <param name="Status">Null if it did not respond.</param>
/// <param name="RejectsUs">It says that the calling server was removed from the cluster.</param>
sealed record ServerProbe(string Name, bool IsVoter, ServerStatus? Status, bool RejectsUs = false);

/// <summary>Asks each server for its status, as <c>orch status</c> does.</summary>
sealed class ServerProbes(ClusterStore store, PeerClients peers)
{
    TimeSpan Timeout => peers.Timing.PeerCall;

    /// <summary>Sorted by name.</summary>
    public Task<ServerProbe[]> AllAsync(CancellationToken token) =>
        Task.WhenAll(ServerInfo.All(store.Current).Select(server => ProbeAsync(server, token)));

    public async Task<bool> HasQuorumAsync(CancellationToken token)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(token);
        timeout.CancelAfter(Timeout);
        try
        {
            await store.ReadAsync(timeout.Token);
            return true;
        }
        catch (Exception failure)
            when (failure is StoreUnavailableException or OperationCanceledException && !token.IsCancellationRequested)
        {
            return false;
        }
    }

    async Task<ServerProbe> ProbeAsync(ServerInfo server, CancellationToken token)
    {
        try
        {
            return new(server.Name, server.Votes(store), await peers.StatusAsync(server, token));
        }
        catch (RpcException failure)
        {
            token.ThrowIfCancellationRequested();
            return new(server.Name, server.Votes(store), null, failure.StatusCode == StatusCode.PermissionDenied);
        }
    }
}
