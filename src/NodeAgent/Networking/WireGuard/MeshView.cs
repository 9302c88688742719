using System.Net;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Journal;
using Orchestrator.Reconcile.Mesh;

namespace Orchestrator.NodeAgent.Networking.WireGuard;

/// <summary>The WireGuard mesh as the control plane last told it.</summary>
/// <param name="Encrypts">False while the tunnels are only being connected.</param>
public sealed record MeshView(bool Encrypts, MeshNode Self, IReadOnlyList<MeshNode> Nodes)
{
    /// <returns>Null in a cluster without WireGuard.</returns>
    internal static MeshView? Of(NetworkEntry entry, ClusterNetwork network)
    {
        if (entry.Encryption is not (EncryptionMode.Preparing or EncryptionMode.On))
            return null;
        var nodes = network
            .Peers.Join(
                entry.Peers,
                peer => peer.Name,
                told => told.Name,
                (peer, told) =>
                    new MeshNode(
                        peer.Name,
                        new IPAddress(peer.Address.GetAddressBytes()), // without a scope, which wg may reject along with all other peers
                        [
                            .. new[] { peer.PodRange, network.Ipv6RangeOf(peer.PodRange) }
                                .OfType<AddressRange>()
                                .Select(range => range.ToNetwork()),
                        ],
                        told.WireGuard
                    )
            )
            .ToList();
        var self = nodes.Find(node => node.Ranges[0] == network.OwnRange.ToNetwork());
        return new(entry.Encryption == EncryptionMode.On, self ?? new("", IPAddress.None, [], null), nodes);
    }

    /// <summary>
    /// Fails closed: encryption stays on until it is explicitly disabled. A downgraded server, or one restored from an
    /// older backup, knows neither the mode nor the keys.
    /// </summary>
    internal static NetworkEntry KeepEncrypting(NetworkEntry? before, NetworkEntry told)
    {
        if (before?.Encryption != EncryptionMode.On || told.Encryption is EncryptionMode.On or EncryptionMode.Off)
            return told;
        var known = before.Peers.ToDictionary(peer => (peer.Name, peer.PodCidr), peer => peer.WireGuard);
        return told with
        {
            Encryption = EncryptionMode.On,
            Peers =
            [
                .. told.Peers.Select(peer =>
                    peer with
                    {
                        WireGuard = peer.WireGuard ?? known.GetValueOrDefault((peer.Name, peer.PodCidr)),
                    }
                ),
            ],
        };
    }
}
