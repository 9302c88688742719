using System.Net;
using System.Net.Sockets;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Networking.Firewall;

/// <summary>Sends a pod's packets through this machine's firewall, with the rules that an agent would add.</summary>
/// <param name="api">A port of this machine that pods connect to.</param>
/// <param name="networkNamespace">Null for the process's own.</param>
public sealed class PodPathCheck(AddressRange pods, IPEndPoint api, string? networkNamespace = null)
{
    const string Bridge = NodeNetwork.DefaultBridge;

    readonly NetworkNamespace _home = new(networkNamespace);
    readonly AddressRange _own = new(pods.Last, 29);

    /// <summary>A node's self-tests then cover it.</summary>
    public bool HasPodNetwork => _home.WithLinks(links => links.Find(Bridge)) is not null;

    /// <summary>It takes back all that it changes.</summary>
    /// <exception cref="IOException">The test can't run here.</exception>
    public async Task<HostProblem?> RunAsync(CancellationToken cancel)
    {
        using TapDevice bridge = new(_home, Bridge); // rules may name it
        _home.WithLinks(links =>
        {
            links.AddAddress(bridge.Index, _own, _own.At(1));
            KernelSetting.Write($"/proc/sys/net/ipv4/conf/{Bridge}/forwarding", "1");
            return true;
        });
        if (await BlockedAsync(bridge, cancel) is [])
            return null;

        HostFirewall firewall = new(_home);
        Firewalld firewalld = new();
        var tables = await firewall.Reader.ReadAsync(cancel);
        var (hadRules, wasZoned) = (await firewall.HasRulesAsync(cancel), Firewalld.Mentions(tables, pods));
        try
        {
            await firewall.AllowAsync([pods], Bridge, cancel);
            await firewalld.TrustAsync(tables, [pods], cancel);
            if (await BlockedAsync(bridge, cancel) is not [_, ..] blocked)
                return null;
            FirewallRemedy remedy = new(tables, NftFamily.Ipv4);
            foreach (var hook in blocked.Select(path => path.Hook).Distinct())
                remedy.AllowPods(hook, pods, Bridge);
            return new(
                $"{remedy.Firewalls} blocks traffic {string.Join(", ", blocked.Select(path => path.Name).Distinct())}; {remedy}",
                IsFatal: true
            );
        }
        finally
        {
            if (!hadRules)
                await firewall.RemoveAsync(CancellationToken.None);
            if (!wasZoned)
                await firewalld.DistrustAsync(
                    await firewall.Reader.ReadAsync(CancellationToken.None),
                    [pods],
                    CancellationToken.None
                );
        }
    }

    async Task<List<PodPath>> BlockedAsync(TapDevice bridge, CancellationToken cancel)
    {
        var (node, pod) = (_own.At(1), _own.At(2));
        var server = api.AddressFamily == node.AddressFamily && !IPAddress.IsLoopback(api.Address) ? api.Address : node;
        PodPath[] arriving =
        [
            new("from pods to DNS", "input", new(pod, node, ProtocolType.Udp, 53)),
            new("from pods to DNS", "input", new(pod, node, ProtocolType.Tcp, 53)),
            new("from pods to their node", "input", new(pod, server, ProtocolType.Tcp, api.Port)),
            new("between pods", "forward", new(pod, _own.At(3), ProtocolType.Tcp, 8080)),
            new("from pods to the outside", "forward", new(pod, PortCheck.Stranger(pod), ProtocolType.Tcp, 443)),
        ];
        PodPath leaving = new("from the node to pods", "output", new(node, pod, ProtocolType.Tcp, 8080));
        PacketTrace trace = new(_home);
        Verdict[] verdicts =
        [
            .. await trace.ArrivingAsync(bridge, [.. arriving.Select(path => path.Packet)], cancel),
            .. await trace.LeavingAsync([leaving.Packet], cancel),
        ];
        return verdicts[0] == Verdict.Unknown
            ? throw new IOException("pods' packets are lost before the firewall, in a prerouting chain or by rp_filter")
            : [.. arriving.Append(leaving).Where((_, index) => verdicts[index] is Verdict.Dropped or Verdict.Rejected)];
    }

    sealed record PodPath(string Name, string Hook, TestPacket Packet);
}
