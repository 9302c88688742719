using System.Net;
using Grpc.Core;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Services;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Network;

/// <summary>Probes the servers, and keeps those that respond behind the <c>kubernetes</c> Service.</summary>
sealed class ApiEndpoints(
    ClusterStore store,
    RequestPipeline pipeline,
    PeerClients peers,
    ControlPlaneOptions options,
    TimeProvider clock
) : ReconcileTask("api-endpoints", store, pipeline, clock)
{
    /// <summary>Failed probes in a row after which a server is taken out.</summary>
    const int FailureThreshold = 2;

    TimeSpan ProbeTimeout => peers.Timing.PeerConnect + peers.Timing.PeerCall;

    readonly ClusterStore _store = store;
    Dictionary<string, int> _failures = [];

    protected override TimeSpan Interval => _failures.Count == 0 ? Timeout.InfiniteTimeSpan : ClusterTiming.Stall * 2;

    protected override bool Concerns(Change change) =>
        change.Key.Name is KubernetesService.Name or Namespace.Default
        || ServerInfo.Is(change.Key)
        || (options.ApiAddress.IsLoopback && change.Key.Name == options.ServerName);

    protected override async Task ObserveAsync(ClusterState state, CancellationToken token)
    {
        var others = ServerInfo.All(state).Where(server => server.Name != options.ServerName).ToList();
        var healthy = await Task.WhenAll(others.Select(server => IsHealthyAsync(server, token)));
        _failures = others
            .Zip(healthy)
            .DistinctBy(each => each.First.Api)
            .ToDictionary(
                each => each.First.Api,
                each => each.Second ? 0 : _failures.GetValueOrDefault(each.First.Api, FailureThreshold) + 1
            );
    }

    protected override IEnumerable<Operation> Decide(ClusterState state, Ids ids)
    {
        var servers = _failures
            .Where(each => each.Value < FailureThreshold)
            .Select(each => new Uri(each.Key))
            .Prepend(options.ApiAddress)
            .Select(api =>
                api.IsLoopback ? LoopbackRelay.AddressIn(state, options)
                : IPAddress.TryParse(api.Host, out var address) ? new IPEndPoint(address, api.Port)
                : null
            );
        return KubernetesServiceReconciler.Decide(state, [.. servers.OfType<IPEndPoint>().Distinct()], ids);
    }

    async Task<bool> IsHealthyAsync(ServerInfo server, CancellationToken token)
    {
        try
        {
            var client = new Maintenance.MaintenanceClient(peers.Channel(new Uri(server.Api)));
            return server.Votes(_store)
                && await client.StatusAsync(
                    new StatusRequest(),
                    deadline: DateTime.UtcNow + ProbeTimeout,
                    cancellationToken: token
                )
                    is { Failure: "", Leader.Length: > 0 };
        }
        catch (RpcException) when (!token.IsCancellationRequested)
        {
            return false;
        }
    }
}
