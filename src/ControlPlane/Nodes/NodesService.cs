using System.Net.Sockets;
using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Authentication;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Kubelet;
using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Metrics;
using Orchestrator.ControlPlane.Network;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Evictions;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>The API for node agents.</summary>
sealed class NodesService(ClusterStore store, NodeSessions sessions, NodeCalls calls, SharedPeers peers, HeardMetrics metrics, NetworkFeed network, Withdrawal withdrawal, ServiceAccountTokens tokens, KubeletReviews reviews, IClusterTrust trust, ControlPlaneOptions options, TimeProvider clock, ILoggerFactory logs)
    : Contracts.Nodes.NodesBase
{
    public override async Task Session(
        IAsyncStreamReader<AgentMessage> requestStream, IServerStreamWriter<ServerMessage> responseStream, ServerCallContext context)
    {
        var session = new AgentSession(store, sessions, calls, peers, metrics, new PodTokens(tokens, clock), options, clock, logs.CreateLogger<AgentSession>())
        {
            Watermarks = new(trust.Seal, trust.Open, logs.CreateLogger<Watermarks>()),
            AgentRoundTrip = context.GetHttpContext().Features.Get<IConnectionSocketFeature>()?.Socket is { ProtocolType: ProtocolType.Tcp } socket ? RoundTripTime.Measure(socket) : TimeSpan.Zero,
        };
        await session.RunAsync(context.Caller(), requestStream, responseStream, context.CancellationToken);
    }

    public override Task Serve(IAsyncStreamReader<Frame> requestStream, IServerStreamWriter<Frame> responseStream, ServerCallContext context) =>
        calls.ServeAsync(context.Caller().Name, requestStream, responseStream, context.CancellationToken);

    public override Task Network(IAsyncStreamReader<NetworkApplied> requestStream, IServerStreamWriter<NetworkChange> responseStream, ServerCallContext context) =>
        network.RunAsync(context.Caller().Name, requestStream, responseStream, context.CancellationToken);

    public override async Task<WithdrawnReply> Withdrawn(WithdrawnRequest request, ServerCallContext context)
    {
        await withdrawal.WaitAsync(request.PodUid, request.Gone, context.CancellationToken);
        return new WithdrawnReply();
    }

    public override Task<KubeletReview> ReviewKubeletRequest(KubeletRequest request, ServerCallContext context) =>
        reviews.ReviewAsync(context.Caller().Name, request, context.GetHttpContext());

    public override Task<DrainReply> Drain(DrainRequest request, ServerCallContext context) => RpcErrors.Translated(async () =>
    {
        var node = context.Caller().Name;
        var (operations, left) = NodeDrain.Decide(await store.ReadAsync(context.CancellationToken), node, clock.GetUtcNow());
        if (operations.Count > 0 && await store.WriteAsync(new Command(Guid.NewGuid().ToString("N"), clock.GetUtcNow(), $"node/{node}") { Operations = operations }, context.CancellationToken) is not Applied and var refused)
            throw RpcErrors.Of(refused);
        return new DrainReply { Pods = { left.Select(pod => $"{pod.Namespace}/{pod.Name}") } };
    });
}
