using System.Globalization;
using System.Net;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Networking.Names;
using Orchestrator.NodeAgent.Networking.Netlink;
using Orchestrator.NodeAgent.Networking.Policies;
using Orchestrator.NodeAgent.Networking.Services;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Networking;

/// <summary>
/// Leads connections to ports of the node to the pods that asked for them (<c>hostPort</c>), from other machines, from
/// pods and from the node itself, by 127.0.0.1 only where that is the <c>hostIP</c>. Pods see their clients. A table of
/// its own, before that of the services, to which it leaves the addresses that those have on the nodes' link; it
/// changes in one transaction.
/// </summary>
/// <param name="unanswered">Hears of pods that connections are led to.</param>
/// <param name="nameServer">Where the node answers its pods' questions for names, which no pod may take; null while it does not.</param>
/// <param name="bridge">The interface to the pods.</param>
sealed class HostPorts(
    NetworkNamespace home,
    UnansweredConnections unanswered,
    Func<IPAddress?> nameServer,
    string bridge
) : IDisposable
{
    const string Table = "orch_hostports";

    readonly SemaphoreSlim _turn = new(1);
    readonly SortedDictionary<string, LocalPod> _pods = new(StringComparer.Ordinal);
    bool _settled = true;

    // Since this began: a table that was made is made anew or taken away.
    bool _hasIpv6;

    /// <summary>Takes up the pods that stand from before, and opens their ports and no others.</summary>
    /// <exception cref="IOException">The kernel refuses it.</exception>
    public Task RestoreAsync(IEnumerable<LocalPod> pods, CancellationToken cancel) => ChangeAsync(() =>
    {
        foreach (var pod in pods.Where(static pod => Of(pod).Any())) _pods.TryAdd(pod.Pod.Metadata.Uid!, pod); // taken on only with one
        return true;
    }, cancel);

    /// <summary>Opens a pod's ports.</summary>
    /// <exception cref="IOException">The kernel refuses it.</exception>
    public async Task OpenAsync(LocalPod pod, CancellationToken cancel)
    {
        unanswered.Led([.. from port in Of(pod) where port.Protocol == PortProtocol.TCP from address in pod.Addresses select new IPEndPoint(IPAddress.Parse(address), port.Port)]);
        await ChangeAsync(() =>
        {
            if (!Of(pod).Any()) return false;
            _pods[pod.Pod.Metadata.Uid!] = pod; // as above
            return true;
        }, cancel);
        var udp = Of(pod).Where(static port => port.Protocol == PortProtocol.UDP).Select(static port => port.HostPort!.Value).ToHashSet(); // asked for
        if (udp.Count > 0) home.Run(() => Connections.ForgetUnledUdp(udp));
    }

    /// <summary>Closes them, so that nothing is sent to the pod's address once it is somebody else's. A pod without any is fine.</summary>
    /// <exception cref="IOException">The kernel refuses it.</exception>
    public async Task CloseAsync(string podUid, CancellationToken cancel)
    {
        LocalPod? closed = null;
        await ChangeAsync(() => _pods.Remove(podUid, out closed), cancel);
        // Flows without an end of their own would go on to the address.
        var udp = closed is null ? [] : Of(closed).Where(static port => port.Protocol == PortProtocol.UDP).SelectMany(port => closed.Addresses.Select(address => new IPEndPoint(IPAddress.Parse(address), port.Port))).ToHashSet();
        if (udp.Count > 0) home.Run(() => Connections.ForgetUdp(udp));
    }

    /// <summary>Opens all of them again where another program has taken their table away.</summary>
    /// <exception cref="IOException">The kernel refuses it.</exception>
    public Task MendAsync(CancellationToken cancel) =>
        ChangeAsync(() => ((NftFamily[])[NftFamily.Ipv4, NftFamily.Ipv6]).Any(family => Rules(family) != family.Without(Table) && !FilterTables.Has(home, family, Table)), cancel);

    public static Task RemoveAsync(NetworkNamespace home, CancellationToken cancel) => Nft.RunAsync(home, string.Concat((Ipv6.IsThere ? [NftFamily.Ipv4, NftFamily.Ipv6] : (NftFamily[])[NftFamily.Ipv4]).Select(static family => family.Without(Table))), cancel);

    public void Dispose() => _turn.Dispose();

    static IEnumerable<ContainerPort> Of(LocalPod pod) => pod.Pod.Spec.HostNetwork ? [] : pod.Pod.Spec.Lasting().SelectMany(static container => container.Ports).Where(static port => port.HostPort is not null);

    async Task ChangeAsync(Func<bool> change, CancellationToken cancel)
    {
        await _turn.WaitAsync(cancel);
        try
        {
            if (!change() && _settled) return;
            _settled = false; // until it is known that the kernel has taken it: whoever tries again finds no change of its own
            _hasIpv6 |= _pods.Values.Any(static pod => pod.Ipv6 is not null);
            if (!HasLoopbackPorts()) RouteLoopback(false);
            await Nft.RunAsync(home, Rules(NftFamily.Ipv4) + (_hasIpv6 ? Rules(NftFamily.Ipv6) : ""), cancel);
            if (HasLoopbackPorts()) RouteLoopback(true);
            _settled = true;
        }
        finally
        {
            _turn.Release();
        }
    }

    bool HasLoopbackPorts() => _pods.Values.SelectMany(Of).Any(static port =>
        IPAddress.TryParse(port.HostIP, out var own)
        && IPAddress.IsLoopback(own)
        && IpFamilies.Of(port.HostIP) == IpFamily.IPv4
    );

    // On only while a port needs it and the table guards it: it would let pods reach the node's loopback
    // (CVE-2020-8558).
    void RouteLoopback(bool isOn) => home.Run(() =>
    {
        var setting = $"/proc/sys/net/ipv4/conf/{bridge}/route_localnet";
        if (File.Exists(setting)) KernelSetting.Write(setting, isOn ? "1" : "0");
    });

    string LoopbackChains(NftFamily family) => family.Family != IpFamily.IPv4 || !HasLoopbackPorts() ? "" : $$"""
        chain guard {
            type filter hook prerouting priority raw;
            iifname "{{bridge}}" ip daddr {{family.Loopback}} drop
            iifname "{{bridge}}" ip saddr {{family.Loopback}} drop
        }
        chain from_loopback { type nat hook postrouting priority srcnat; oifname "{{bridge}}" ip saddr {{family.Loopback}} masquerade; }
        """;

    // Of two pods that ask for the same port the scheduler has let only one in; of two that overlap for a moment the first by uid has it.
    string Rules(NftFamily family)
    {
        var ip = family.Word;
        SortedDictionary<string, string> everywhere = new(StringComparer.Ordinal), single = new(StringComparer.Ordinal);
        foreach (var pod in _pods.Values)
        {
            if (pod.AddressOf(family.Family) is not { } address) continue;
            foreach (var port in Of(pod))
            {
                var key = string.Create(CultureInfo.InvariantCulture, $"{port.Protocol.ToString().ToLowerInvariant()} . {port.HostPort}");
                var target = string.Create(CultureInfo.InvariantCulture, $"{address} . {port.Port}");
                if (IPAddress.TryParse(port.HostIP, out var given) && given.Equals(IPAddress.IPv6Loopback))
                    continue; // the kernel can't route it
                if (string.IsNullOrEmpty(port.HostIP) || (IPAddress.TryParse(port.HostIP, out var any) && (any.Equals(IPAddress.Any) || any.Equals(IPAddress.IPv6Any)) && IpFamilies.Of(port.HostIP) == family.Family)) everywhere.TryAdd(key, target);
                else if (IPAddress.TryParse(port.HostIP, out var own) && IpFamilies.Of(port.HostIP) == family.Family) single.TryAdd($"{own} . {key}", target); // rules are text: nothing gets into them but what was understood
            }
        }

        if (everywhere.Count + single.Count == 0) return family.Without(Table);
        var names = family.Family == IpFamily.IPv4 && nameServer() is { } server ? $"ip daddr {server} th dport {NameServer.Port} return" : "";
        return family.Without(Table) + $$"""
            table {{ip}} {{Table}} {
                map ports { type inet_proto . inet_service : {{family.Type}} . inet_service;{{Elements(everywhere)}} }
                map ports_at { type {{family.Type}} . inet_proto . inet_service : {{family.Type}} . inet_service;{{Elements(single)}} }
                chain lead {
                    meta mark & {{BalancedAddresses.Mark}} != 0 return
                    {{names}}
                    dnat {{ip}} to {{ip}} daddr . meta l4proto . th dport map @ports_at
                    {{ip}} daddr != {{family.Loopback}} fib daddr type local dnat {{ip}} to meta l4proto . th dport map @ports
                }
                chain from_outside { type nat hook prerouting priority dstnat - 1; {{ip}} daddr != {{family.Loopback}} jump lead; }
                {{LoopbackChains(family)}}
                chain from_here { type nat hook output priority -101; jump lead; }
            }

            """;
    }

    static string Elements(SortedDictionary<string, string> elements) =>
        elements.Count == 0 ? "" : $" elements = {{ {string.Join(", ", elements.Select(static each => $"{each.Key} : {each.Value}"))} }};";
}
