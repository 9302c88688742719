using System.Threading.Channels;
using Grpc.Core;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Metrics;
using Orchestrator.ControlPlane.Network;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>What servers ask of each other: the store's part, and calls to the nodes whose sessions are held here.</summary>
sealed class ServerPeerService(ClusterStore store, NodeCalls calls, NodeLeases leases, HeardMetrics metrics, ClusterOutcomes outcomes, Followers followers, ITelemetryPeer? telemetry = null) : PeerService(store)
{
    ITelemetryPeer Telemetry => telemetry ?? throw new RpcException(new Status(StatusCode.Unimplemented, "this server keeps no telemetry"));

    public override Task<AppliedReply> Applied(AppliedRequest request, ServerCallContext context) => followers.AppliedAsync(request.Revision, context.CancellationToken, request.IngressesOnly);

    public override Task<LeasesReceived> ReportLeases(LeaseReport request, ServerCallContext context)
    {
        leases.Receive(context.Caller().Name, request.Heartbeats.Select(each => new LastHeartbeat(each.Node, each.Epoch, each.Number, TimeSpan.FromMilliseconds(each.AgeMilliseconds))));
        return Task.FromResult(new LeasesReceived());
    }

    public override Task<LeaseReply> Lease(LeaseRequest request, ServerCallContext context) =>
        leases.Observe(request.Node) is { } lease
            ? Task.FromResult(new LeaseReply { Epoch = lease.Epoch, Expired = lease.Expired, SilentMilliseconds = (long)lease.Silent.TotalMilliseconds })
            : throw RpcErrors.Unavailable($"this server does not know the lease of node {request.Node}");

    public override Task<MetricsReply> Metrics(MetricsRequest request, ServerCallContext context) => Task.FromResult(metrics.Reply());

    public override Task<OutcomeReport> Outcomes(OutcomesRequest request, ServerCallContext context) => outcomes.LocalAsync(request.RunTests, context.CancellationToken);

    public override Task<MinuteReport> Minute(MinuteRequest request, ServerCallContext context) => Task.FromResult(Telemetry.Minute(request.Minute));

    public override Task SyncMetrics(MetricsSyncRequest request, IServerStreamWriter<MetricsBatch> responseStream, ServerCallContext context) =>
        Telemetry.SendAsync(request, responseStream, context.CancellationToken);

    public override Task SyncIncidents(IncidentSyncRequest request, IServerStreamWriter<IncidentBatch> responseStream, ServerCallContext context) =>
        Telemetry.SendAsync(request, responseStream, context.CancellationToken);

    public override async Task<IncidentsStored> StoreIncidents(IncidentBatch request, ServerCallContext context)
    {
        await Telemetry.StoreAsync(request);
        return new();
    }

    public override async Task CallNode(IAsyncStreamReader<NodeCallRequest> requestStream, IServerStreamWriter<Frame> responseStream, ServerCallContext context)
    {
        var token = context.CancellationToken;
        if (!await requestStream.MoveNext(token) || requestStream.Current.Start is not { } start)
            throw new RpcException(new Status(StatusCode.InvalidArgument, "the first message of a call must name the node"));
        await using var call = await calls.StartHereAsync(start.Node, start.Call, token);
        await context.WriteResponseHeadersAsync([]); // the call is open: what follows may take long
        using var over = CancellationTokenSource.CreateLinkedTokenSource(token);
        var sending = SendAsync();
        try
        {
            await foreach (var data in call.ReadAsync(token)) await responseStream.WriteAsync(new Frame { Data = data }, token);
            await responseStream.WriteAsync(new Frame { Finish = new Finish() }, token);
        }
        catch (RpcException refused) when (refused.StatusCode == StatusCode.FailedPrecondition)
        {
            await responseStream.WriteAsync(new Frame { Finish = new Finish { Error = refused.Status.Detail } }, token);
        }

        await over.CancelAsync();
        await sending;

        async Task SendAsync()
        {
            try
            {
                while (await requestStream.MoveNext(over.Token))
                {
                    var frame = requestStream.Current.Frame;
                    if (frame.PartCase == Frame.PartOneofCase.Finish) await call.FinishAsync(over.Token);
                    else await call.WriteAsync(frame.Data, over.Token);
                }
            }
            catch (Exception ended) when (ended is OperationCanceledException or RpcException or IOException or ChannelClosedException)
            {
                // The answer's direction tells how the call ended.
            }
        }
    }
}
