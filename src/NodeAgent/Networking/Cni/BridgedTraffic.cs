using Orchestrator.Contracts.Native;

namespace Orchestrator.NodeAgent.Networking.Cni;

/// <summary>
/// Has the kernel's packet filter see what pods send to their neighbours on a plugin's bridge: services and policies are in it. Our own network needs none of that, because there all packets pass the
/// node. Source: kernel.org, Documentation/networking/ip-sysctl, bridge-nf-call-iptables.
/// </summary>
static class BridgedTraffic
{
    const string Module = "br_netfilter";

    static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <returns>Why it does not; null when it does.</returns>
    public static async Task<string?> FilterAsync(NetworkNamespace home, CancellationToken cancel)
    {
        const string Settings = "/proc/sys/net/bridge";
        try
        {
            if (!Directory.Exists(Settings)) await ExternalProgram.RunAsync(["modprobe", Module], Patience, cancel);
            home.Run(static () =>
            {
                foreach (var setting in (string[])["iptables", "ip6tables"]) File.WriteAllText($"{Settings}/bridge-nf-call-{setting}", "1");
            });
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or TimeoutException)
        {
            return $"services and network policies don't apply between pods on the same bridge, because the kernel module {Module} is unavailable: {failure.Message}";
        }
    }
}
