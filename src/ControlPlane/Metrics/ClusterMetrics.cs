using Grpc.Core;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.Contracts;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Metrics;

/// <summary>What all servers together have heard. One that does not answer holds no stream for long: its nodes are left out until they have found another.</summary>
sealed class ClusterMetrics(ClusterStore store, HeardMetrics heard, PeerClients peers, ControlPlaneOptions options, TimeProvider clock) : IClusterMetrics
{
    TimeSpan AskTimeout => options.Timing.ServerStall;

    public async Task<MetricsReply> GatherAsync(CancellationToken token)
    {
        var replies = await Task.WhenAll(ServerInfo.All(store.Current).Where(server => server.Name != options.ServerName).Select(server => AskAsync(server, token))
            .Prepend(Task.FromResult(heard.Reply())));
        var gathered = new MetricsReply();
        // A node that has just gone to another server is still in what its former one heard.
        gathered.Nodes.AddRange(replies.SelectMany(reply => reply.Nodes).GroupBy(node => node.Node, StringComparer.Ordinal).Select(same => same.First()).OrderBy(node => node.Node, StringComparer.Ordinal));
        gathered.Ingresses.AddRange(replies.SelectMany(reply => reply.Ingresses).GroupBy(ingress => ingress.Ingress, StringComparer.Ordinal).Select(same => same.First()).OrderBy(ingress => ingress.Ingress, StringComparer.Ordinal));
        // A leader that has just been replaced still reports, and knows less.
        gathered.Replicas.AddRange(replies.SelectMany(reply => reply.Replicas).OrderByDescending(each => each.DataUnixMilliseconds).DistinctBy(each => (each.Namespace, each.Claim)));
        return gathered;
    }

    async Task<MetricsReply> AskAsync(ServerInfo server, CancellationToken token)
    {
        try
        {
            return await peers.At(new Uri(server.Api)).MetricsAsync(new MetricsRequest(), deadline: clock.GetUtcNow().UtcDateTime + AskTimeout, cancellationToken: token);
        }
        catch (RpcException) when (!token.IsCancellationRequested)
        {
            return new MetricsReply();
        }
    }
}
