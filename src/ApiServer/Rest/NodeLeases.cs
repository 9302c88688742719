using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Rest;

/// <summary>
/// Renews the nodes' Leases when a client reads them, and while one watches them. Nothing here depends on those Leases,
/// so a cluster in which nobody looks at them writes none.
/// </summary>
sealed partial class NodeLeases(
    ClusterStore store,
    RequestPipeline pipeline,
    TimeProvider clock,
    ILogger<NodeLeases> log
) : IDisposable
{
    /// <summary>Keeps a command small.</summary>
    const int BatchSize = 1000;

    readonly SemaphoreSlim _turn = new(1);

    /// <summary>A store that can't be written leaves the Leases stale, and does not fail the read.</summary>
    public Task RenewAsync(RestRequest request) =>
        AreReadBy(request) ? TryRenewAsync(request.Token) : Task.CompletedTask;

    /// <summary>Runs a watch, with renewals if it is one of these Leases.</summary>
    public async Task RenewDuringAsync(RestRequest request, Task watch, CancellationToken token)
    {
        try
        {
            while (
                AreReadBy(request)
                && await Task.WhenAny(watch, Task.Delay(NodeHeartbeats.RenewInterval / 4, clock, token)) != watch
                && !token.IsCancellationRequested
            )
                await TryRenewAsync(token);
        }
        finally
        {
            await watch;
        }
    }

    public void Dispose() => _turn.Dispose();

    static bool AreReadBy(RestRequest request) =>
        request is { Kind.StorageName: TransientKinds.Lease, Namespace: "" or NodeHeartbeats.LeaseNamespace };

    List<Operation> Due(ClusterState state) =>
        NodeHeartbeats.Renewals(state, clock.GetUtcNow(), static () => Guid.NewGuid().ToString());

    async Task TryRenewAsync(CancellationToken token)
    {
        using var timeout = new CancellationTokenSource(NodeHeartbeats.RenewInterval, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(token, timeout.Token);
        try
        {
            await WriteAsync(either.Token);
        }
        catch (Exception failure) when (failure is StoreUnavailableException or OperationCanceledException)
        {
            token.ThrowIfCancellationRequested();
            NotRenewed(failure.Message);
        }
    }

    async Task WriteAsync(CancellationToken token)
    {
        await _turn.WaitAsync(token);
        try
        {
            if (Due(store.Current).Count == 0)
                return;
            // This server may lag and must not vouch for a lost node. A conflict means that another one was faster.
            foreach (var batch in Due(await store.ReadAsync(token)).Chunk(BatchSize))
                await pipeline.WriteAsync("node leases", fence: null, batch, token);
        }
        finally
        {
            _turn.Release();
        }
    }

    [LoggerMessage(2031, LogLevel.Debug, "Failed to renew the Leases of nodes: {Problem}")]
    partial void NotRenewed(string problem);
}
