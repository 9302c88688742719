namespace Orchestrator.Model.Nodes;

/// <summary>The names by which encryption of pod traffic is configured and seen.</summary>
public static class PodEncryption
{
    public const string Option = "pod-encryption";

    public const string WireGuard = "wireguard",
        None = "none";

    /// <summary>Servers set it to <see cref="WireGuard"/> on the nodes that encrypt, and remove it from others.</summary>
    public const string Label = "node.orchestrator/pod-encryption";

    /// <summary>UDP. Not WireGuard's usual 51820, which a VPN on the same machine may have.</summary>
    public const int Port = 6444;
}
