using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model.Outcomes;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;
using Orchestrator.Store.Archive;

namespace Orchestrator.ControlPlane.Servers;

/// <summary>Copies the older history from the other servers when this one lacks it. Snapshots do not carry it.</summary>
sealed class HistoryBackfill(ClusterStore store, PeerClients peers, ControlPlaneOptions options, TimeProvider clock)
    : BackgroundService
{
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(5),
        PageTimeout = TimeSpan.FromMinutes(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (store.Archive is { } archive)
        {
            await Task.Delay(Interval, clock, stoppingToken);
            if (!archive.IsPartial || store.Leader is null) // without a leader, the list of servers may be stale
                continue;
            await archive.CompleteAsync(
                from server in ServerInfo.All(store.Current)
                where server.Name != options.ServerName && server.Votes(store)
                select (Func<Task<bool>>)(() => TryCopyAsync(archive, server, stoppingToken))
            );
        }
    }

    async Task<bool> TryCopyAsync(HistoryArchive archive, ServerInfo server, CancellationToken token)
    {
        var outcome = options.Outcomes.For(DependencyChecks.HistoryBackfill, server.Name, retention: 2 * PageTimeout);
        try
        {
            var isDone = await archive.CopyFromAsync(async request =>
            {
                using var timeout = CancellationTokenSource.CreateLinkedTokenSource(token);
                timeout.CancelAfter(PageTimeout);
                return await peers.At(new(server.Api)).FetchHistoryAsync(request, cancellationToken: timeout.Token);
            });
            outcome.Succeeded();
            return isDone;
        }
        catch (Exception failure) when (failure is RpcException or HistoryUnavailableException)
        {
            token.ThrowIfCancellationRequested();
            outcome.Failed(ErrorText.Of(failure));
            return false;
        }
    }
}
