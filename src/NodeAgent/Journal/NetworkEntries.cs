using Orchestrator.Contracts;

namespace Orchestrator.NodeAgent.Journal;

static class NetworkEntries
{
    /// <summary>The network as the machine with these options applies and stores it.</summary>
    public static NetworkEntry ToEntry(this Peers peers, NodeAgentOptions options) =>
        new(
            peers.ClusterCidr,
            peers.Nodes.FirstOrDefault(node => node.Name == options.NodeName)?.PodCidr ?? "",
            [.. peers.Nodes.Select(EntryOf)],
            peers.Ipv6Prefix.Length > 0 ? peers.Ipv6Prefix : null,
            peers.TunnelsAll,
            peers.Encryption == EncryptionMode.Unspecified || options.CniConfigurations is not null
                ? null
                : peers.Encryption,
            peers.TunnelFallback,
            peers.FilterTunnel
        );

    static PeerEntry EntryOf(PeerNode node) =>
        new(
            node.Name,
            node.Address,
            node.PodCidr,
            node.WireGuard is { } peer
                ? new(peer.Key, peer.NextKey, peer.BehindNat, peer.IsServer, peer.LinkMtu, [.. peer.Awaited])
                : null
        );
}
