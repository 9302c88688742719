using System.Net;
using System.Net.Sockets;
using Orchestrator.Daemon.Server;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.Firewall;
using Orchestrator.NodeHost.Hosting;

namespace Orchestrator.Daemon.Preflight;

/// <summary>Sends the packets of this machine's roles through its firewall.</summary>
static class FirewallCheck
{
    const string Area = "firewall";

    /// <param name="pods">Null if the built-in pod network is not to be tested.</param>
    public static async Task<IEnumerable<CheckResult>> RunAsync(
        ServerSettings settings,
        IPNetwork? pods,
        CancellationToken cancel
    )
    {
        var ports = PortsOf(settings).ToList();
        var peers = await Task.WhenAll(settings.Join.Select(server => AddressesAsync(server, cancel)));
        List<CheckResult> results =
        [
            await TryAsync(
                $"test packets for {string.Join(", ", ports)}",
                new PortCheck(settings.LocalAddress, [.. peers.SelectMany(each => each)]).RunAsync(ports, cancel)
            ),
        ];
        if (
            pods is { } range
            && new PodPathCheck(new(range), new(settings.LocalAddress, settings.Ports.Api))
                is { HasPodNetwork: false } check
        )
            results.Add(await TryAsync("test packets of pods", check.RunAsync(cancel)));
        return results;
    }

    static async Task<CheckResult> TryAsync(string what, Task<HostProblem?> test)
    {
        try
        {
            return CheckResult.Of(Area, await test, $"{what} pass");
        }
        catch (Exception failure)
            when (failure is IOException or TimeoutException or SocketException or UnauthorizedAccessException)
        {
            return CheckResult.Warn(
                Area,
                $"{what} can't be traced: {failure.Message}; that needs root, nftables and /dev/net/tun"
            );
        }
    }

    static async Task<IPAddress[]> AddressesAsync(string server, CancellationToken cancel)
    {
        try
        {
            return await Contracts.Dialing.Dialer.Direct.Resolve(Joining.AddressOf(server).DnsSafeHost, cancel);
        }
        catch (Exception failure) when (failure is SocketException or StartException or ArgumentException)
        {
            return []; // the test of the servers reports it
        }
    }

    // A first server may stay the only machine.
    static IEnumerable<NeededPort> PortsOf(ServerSettings settings)
    {
        var isFirst = settings is { Server: true, Join: [] };
        yield return new(settings.Ports.Api, ProtocolType.Tcp)
        {
            MayReject = !settings.Server,
            IsOptional = settings.BehindNat,
        };
        foreach (var port in settings.Server ? [settings.Ports.Raft, settings.Ports.Silo] : Array.Empty<int>())
            yield return new(port, ProtocolType.Tcp) { IsOptional = isFirst };
        if (settings is { Server: true, Vip: not null })
            yield return new(settings.Ports.Api, ProtocolType.Udp);
        if (settings is { CniConfigurations: null, BehindNat: false } and not { Agent: false, Ingress: null })
            yield return new(settings.UsesWireGuard ? Ports.WireGuard : NetworkProbe.TunnelPort, ProtocolType.Udp)
            {
                IsOptional = isFirst || settings is { UsesWireGuard: false, TunnelsAll: false, TunnelFallback: false },
            };
        if (settings is { Agent: true, KubeletPort: { } kubelet })
            yield return new(kubelet, ProtocolType.Tcp) { IsOptional = true };
        foreach (var endpoint in new[] { settings.Ingress, settings.IngressTls }.OfType<IPEndPoint>())
            yield return new(endpoint.Port, ProtocolType.Tcp) { IsPublic = true };
    }
}
