using System.Net;

namespace Orchestrator.Reconcile.Mesh;

/// <summary>A node as every member of the WireGuard mesh knows it.</summary>
/// <param name="Ranges">Its pod CIDRs, of one family or both.</param>
/// <param name="Identity">Null until it has reported, and once it is removed.</param>
public sealed record MeshNode(string Name, IPAddress Address, IReadOnlyList<IPNetwork> Ranges, MeshIdentity? Identity);

/// <summary>Agents keep this in their journal.</summary>
/// <param name="Key">Its public key; empty while it has none.</param>
/// <param name="NextKey">The key that it is about to switch to, or empty.</param>
/// <param name="LinkMtu">Of the interface that has its address.</param>
/// <param name="Awaited">The nodes that would not follow the switch yet.</param>
public sealed record MeshIdentity(
    string Key,
    string NextKey,
    bool BehindNat,
    bool IsServer,
    int LinkMtu,
    IReadOnlyList<string> Awaited
);

/// <summary>What one node sees of its tunnels.</summary>
/// <param name="Connected">The keys with a recent handshake.</param>
/// <param name="Unreachable">The nodes that do not respond to probes.</param>
public sealed record MeshObservation(IReadOnlySet<string> Connected, IReadOnlySet<string> Unreachable);

/// <param name="Endpoint">Null for a peer that has to dial in.</param>
/// <param name="AllowedIps">Empty for a standby key, which may only shake hands.</param>
public sealed record MeshPeer(string Node, string Key, IPEndPoint? Endpoint, IReadOnlyList<IPNetwork> AllowedIps);

/// <param name="Relay">Null unless this node reaches others through one.</param>
public sealed record MeshPlan(IReadOnlyList<MeshPeer> Peers, string? Relay);
