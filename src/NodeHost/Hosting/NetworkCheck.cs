using System.Net;
using Orchestrator.Model.Nodes;

namespace Orchestrator.NodeHost.Hosting;

/// <summary>Finds options for NAT and pod encryption that can't work together.</summary>
static class NetworkCheck
{
    /// <summary>Whether this process joins the pod network without running pods. No node could reach a loopback address.</summary>
    public static bool IsNetworkOnly(NodeSettings settings) =>
        settings is { Agent: false, Ingress: not null } && !IPAddress.IsLoopback(settings.Advertise);

    public static IEnumerable<string> Problems(NodeSettings settings)
    {
        if (settings.BehindNat && (settings.Server || !settings.Agent))
            yield return "--behind-nat is only for agents; for 1:1 NAT, use --advertise with --bind-address";
        if (
            settings.PodEncryption == PodEncryption.WireGuard
            && settings.CniConfigurations is not null
            && (settings.Agent || settings.Ingress is not null)
        )
            yield return "--pod-encryption does not cover the network of --cni-conf-dir; use the plugin's own encryption";
        if (settings.BindAddress is not { } bind)
            yield break;
        if (
            Listening.IsWildcard(bind)
            || IPAddress.IsLoopback(bind)
            || bind.AddressFamily != settings.Advertise.AddressFamily
        )
            yield return $"--bind-address {bind} must be the address to which --advertise {settings.Advertise} is translated";
        if (settings.Vip is not null || settings.BehindNat)
            yield return $"--bind-address can't be used with {(settings.BehindNat ? "--behind-nat" : "--vip")}";
        if (!Environment.IsPrivilegedProcess)
            yield return "--bind-address needs root; start it with sudo";
    }
}
