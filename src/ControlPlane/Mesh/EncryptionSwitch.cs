using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.ServerCore.Leading;
using Orchestrator.ServerCore.Peering;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane.Mesh;

/// <summary>Decides when pod encryption begins and ends. It begins only once that cuts no pod off.</summary>
static class EncryptionSwitch
{
    public const string Unsupported =
        "its agent can't encrypt pod traffic; upgrade it, and run it without --cni-conf-dir";

    const int MaxProblemLength = 400;

    /// <summary>A server's --pod-encryption, or the cluster's default.</summary>
    public static string? Chosen(ClusterState state, string? option) =>
        option ?? (MeshState.IsDefault(state, MeshState.Of(state).Servers) ? PodEncryption.WireGuard : null);

    /// <param name="option">The deciding server's --pod-encryption.</param>
    public static Operation? Decide(ClusterState state, string? option)
    {
        var mesh = MeshState.Of(state);
        return (option, mesh.Mode) switch
        {
            (PodEncryption.WireGuard, EncryptionMode.Preparing) when Obstacle(state) is null => state.Put(
                MeshState.Switch.Name,
                option
            ),
            (PodEncryption.None, EncryptionMode.On)
                when mesh.Servers.All(server => server.PodEncryption != PodEncryption.WireGuard) => new Delete(
                MeshState.Switch
            ),
            // Or encryption would return when the option is removed again.
            (PodEncryption.None, EncryptionMode.Unspecified) when state.Find(MeshState.Exposed) is not null =>
                new Delete(MeshState.Exposed),
            _ => null,
        };
    }

    /// <summary>What a server with this option tells its agents.</summary>
    public static EncryptionMode ModeFor(ClusterState state, string? option) =>
        MeshState.Of(state).Mode is var mode && mode == EncryptionMode.Unspecified && option == PodEncryption.None
            ? EncryptionMode.Off
            : mode;

    /// <summary>The message of a node's condition; null if all is well.</summary>
    public static string? ProblemOf(ClusterState state, string node, bool knowsEncryption, WireGuardReport? report)
    {
        var mesh = MeshState.Of(state);
        var own = report is null
            ? null
            : NodeKeys.Rejection(state, node, report)
                ?? (report.Problem is [_, ..] said ? said[..Math.Min(said.Length, MaxProblemLength)] : null);
        return (mesh.Mode, report) switch
        {
            (EncryptionMode.Preparing, not { Encrypts: true }) =>
                $"pod traffic is not encrypted yet: {(knowsEncryption ? own : Unsupported) ?? Obstacle(state) ?? "waiting for a server with --pod-encryption wireguard"}",
            (EncryptionMode.On, _) => own ?? Disagreement(mesh),
            (EncryptionMode.Unspecified, { Encrypts: true }) =>
                "it encrypts pod traffic, but the cluster does not; start the servers with --pod-encryption wireguard or none",
            (EncryptionMode.Unspecified, { BehindNat: true }) =>
                "it is behind NAT, so its pods reach no others; start the servers with --pod-encryption wireguard",
            _ => own,
        };
    }

    static string? Disagreement(MeshState mesh) =>
        mesh.Servers.FirstOrDefault(server => server.PodEncryption == PodEncryption.None) is { } off
        && mesh.Servers.FirstOrDefault(server => server.PodEncryption == PodEncryption.WireGuard) is { } on
            ? $"servers {on.Name} and {off.Name} differ in --pod-encryption, so it stays on"
            : null;

    static string? Obstacle(ClusterState state)
    {
        var members = MemberCidrs.Current(state);
        var unconnected = MemberRecord
            .All(state)
            .Where(member => member is { Purpose: Purpose.Ingress, Removed: null })
            .Select(member => member.Name)
            .Union(members.Select(member => member.Name))
            .Except(
                members.Where(member => member.IsShared || member.PodCidr is not null).Select(member => member.Name)
            );
        if (unconnected.FirstOrDefault() is { } ingress)
            return $"the ingress {ingress} has not joined the pod network; upgrade it and see its log, or remove it";
        var mesh = MeshState.Of(state);
        var peers = state
            .All<Node>(Node.KindName)
            .Where(node => node.Status.SessionEpoch > 0)
            .Select(node => (node.Name, IsReady: node.IsReady()))
            .Concat(MemberCidrs.Routed(state).Select(member => (member.Name, IsReady: true)))
            .ToList();
        var waiting = peers.FindAll(peer =>
            !peer.IsReady || mesh.Nodes.GetValueOrDefault(peer.Name) is not { Ready: true }
        );

        // A new cluster has nothing to cut off, and must not begin in cleartext.
        return waiting.Count == 0 || peers.Count == 1 || !state.All<Pod>(Pod.KindName).Any()
            ? null
            : $"waiting for the WireGuard tunnels of {HostReports.Names(waiting.ConvertAll(peer => peer.Name))}";
    }
}
