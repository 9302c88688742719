using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>
/// Sends the leader all leases of this server's streams. They take the same way as its quorum reads, so a server that
/// can't report acknowledges no heartbeats either, and its agents leave it.
/// </summary>
sealed partial class LeaseReporter(
    NodeLeases leases,
    ClusterStore store,
    PeerClients peers,
    ControlPlaneOptions options,
    IHostApplicationLifetime life,
    TimeProvider clock,
    ILogger<LeaseReporter> log
) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using PeriodicTimer timer = new(ClusterTiming.LeaseReport, clock);
        Dictionary<Uri, Task> sending = [];
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            var report = leases.Report();
            if (store.Leader is not { } leader || !life.ApplicationStarted.IsCancellationRequested)
                continue;
            leases.Opened();
            if (store.IsLeader || report.Count == 0 || !ClusterVersion.IsCurrent(store.Current))
                continue;

            // A call to a leader that hangs must not delay the first one to its successor.
            foreach (var (ended, call) in sending.Where(each => each.Value.IsCompleted))
            {
                sending.Remove(ended);
                await call;
            }

            if (!sending.ContainsKey(leader.Peer))
                sending[leader.Peer] = SendAsync(leader.Peer, report, stoppingToken);
        }
    }

    async Task SendAsync(Uri leader, IReadOnlyList<LastHeartbeat> heartbeats, CancellationToken token)
    {
        LeaseReport report = new();
        report.Heartbeats.AddRange(
            heartbeats.Select(each => new ReportedHeartbeat
            {
                Node = each.Node,
                Epoch = each.Epoch,
                Number = each.Number,
                AgeMilliseconds = (long)each.Age.TotalMilliseconds,
            })
        );
        try
        {
            var deadline = DateTime.UtcNow + options.Timing.LeaseCall;
            await peers.At(leader).ReportLeasesAsync(report, deadline: deadline, cancellationToken: token);
        }
        catch (RpcException failure)
        {
            NotReported(leader, failure.Status.Detail); // the next report has the same leases
        }
    }

    [LoggerMessage(EventIds.LeasesNotReported, LogLevel.Debug, "Failed to report leases to {Leader}: {Why}")]
    partial void NotReported(Uri leader, string why);
}
