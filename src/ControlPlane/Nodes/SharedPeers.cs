using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Servers;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>What every agent is told of all nodes and servers, listed once for all sessions of this server.</summary>
sealed class SharedPeers(ControlPlaneOptions options)
{
    readonly Lock _lock = new();
    Peers _peers = new();
    long _revision = -1;

    /// <summary>Each new session changes its node, and none of this.</summary>
    public static bool IsNews(Change change) => ServerInfo.Is(change.Key) || (change.Key.Kind == Node.KindName
        && (change is not { Before: Node was, After: Node now } || was.Spec.PodCidr != now.Spec.PodCidr || was.Status.InternalIp() != now.Status.InternalIp()));

    /// <summary>As of this state or a later one. It is the same object for as long as it says the same, and nobody may change it.</summary>
    public Peers Of(ClusterState state)
    {
        lock (_lock)
        {
            if (state.Revision <= _revision) return _peers;
            var peers = new Peers { ClusterCidr = options.ClusterCidr.ToString(), Ipv6Prefix = options.Ipv6Prefix?.ToString() ?? "", TunnelsAll = options.TunnelsAll };
            peers.Nodes.AddRange(state.All<Node>(Node.KindName).Select(node => new PeerNode { Name = node.Name, Address = node.Status.InternalIp() ?? "", PodCidr = node.Spec.PodCidr ?? "" }));
            peers.Servers.AddRange(ServerInfo.All(state).Select(server => server.Api));
            _revision = state.Revision;
            return _peers = peers.Equals(_peers) ? _peers : peers;
        }
    }
}
