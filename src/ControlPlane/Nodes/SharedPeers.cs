using System.Threading.Channels;
using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Mesh;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>What every agent is told of all nodes and servers, listed once for all sessions of this server.</summary>
sealed class SharedPeers(ClusterStore store, ControlPlaneOptions options, TimeProvider clock)
{
    /// <summary>Every node hears of every node, so changes are gathered for a time that grows alike: 0.1 s among a hundred nodes, 10 s among a thousand.</summary>
    static readonly TimeSpan GatheringAPair = TimeSpan.FromMicroseconds(10);

    readonly Lock _lock = new();
    Peers _peers = new();
    long _revision = -1;

    /// <summary>Tells one agent, now and after every change.</summary>
    public async Task FollowAsync(ChannelWriter<ServerMessage> agent, CancellationToken token)
    {
        for (Peers? told = null; ;)
        {
            var state = store.Current;
            var peers = Of(state);
            if (!ReferenceEquals(peers, told)) await agent.WriteAsync(new ServerMessage { Peers = told = peers }, token);
            await Task.Delay(GatheringAPair * peers.Nodes.Count * peers.Nodes.Count, clock, token);
            await store.ChangeAsync(state.Revision, change => IsNews(change) || (peers.Encryption == EncryptionMode.On && ConcernsKeys(change)), token);
        }
    }

    /// <summary>Each new session changes its node, and none of this.</summary>
    public static bool IsNews(Change change) => change.Key == NetworkMember.RecordKey || ServerInfo.Is(change.Key) || MeshState.Is(change.Key) || (change.Key.Kind == Node.KindName
        && (change is not { Before: Node was, After: Node now } || was.Spec.PodCidr != now.Spec.PodCidr || was.Status.InternalIp() != now.Status.InternalIp()));

    /// <summary>A revoked node loses its key, and a rotation waits for nodes that are not ready.</summary>
    static bool ConcernsKeys(Change change) => MemberRecord.Is(change.Key) || (change is { Before: Node was, After: Node now } && was.IsReady() != now.IsReady());

    /// <summary>As of this state or a later one. It is the same object for as long as it says the same, and nobody may change it.</summary>
    public Peers Of(ClusterState state)
    {
        lock (_lock)
        {
            if (state.Revision <= _revision) return _peers;
            var peers = new Peers { ClusterCidr = options.ClusterCidr.ToString(), Ipv6Prefix = options.Ipv6Prefix?.ToString() ?? "", TunnelsAll = options.TunnelsAll, TunnelFallback = options.TunnelFallback };
            peers.Nodes.AddRange(state.All<Node>(Node.KindName).Select(node => new PeerNode { Name = node.Name, Address = node.Status.InternalIp() ?? "", PodCidr = node.Spec.PodCidr ?? "", WireGuard = NodeKeys.PeerOf(state, node.Name) }));
            peers.Nodes.AddRange(MemberCidrs.Routed(state).Select(member =>
                new PeerNode { Name = member.Name, Address = member.Address, PodCidr = member.PodCidr, WireGuard = NodeKeys.PeerOf(state, member.Name), NetworkOnly = true }));
            peers.FilterTunnel = true; // an agent of release 0.4 waits for this
            peers.Encryption = EncryptionSwitch.ModeFor(state, options.PodEncryption);
            peers.Servers.AddRange(ServerInfo.All(state).Select(server => server.Api));
            _revision = state.Revision;
            return _peers = peers.Equals(_peers) ? _peers : peers;
        }
    }
}
