using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Native;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.Netlink;

namespace Orchestrator.NodeAgent.Members;

/// <summary>Whether an ingress without an agent can configure its machine's pod network, and whether it has to.</summary>
public static class MemberHost
{
    /// <summary>CAP_NET_ADMIN and CAP_NET_RAW (capabilities(7)).</summary>
    const ulong NetworkCapabilities = (1 << 12) | (1 << 13);

    const int ProbedNodes = 8;

    /// <summary>With its remedy; null if this process can configure it.</summary>
    public static string? Problem() =>
        (Capabilities() & NetworkCapabilities) != NetworkCapabilities
            ? "it may not add routes to pods; run it as root with CAP_NET_ADMIN and CAP_NET_RAW, or route the nodes' pod CIDRs yourself"
        : ExternalProgram.Find("nft") is null ? "nft is missing; install nftables"
        : null;

    /// <summary>The IPv4 addresses of each interface.</summary>
    internal static ILookup<string, IPAddress> Addresses() =>
        (
            from device in NetworkInterface.GetAllNetworkInterfaces()
            from each in device.GetIPProperties().UnicastAddresses
            where each.Address.AddressFamily == AddressFamily.InterNetwork
            select (device.Name, each.Address)
        ).ToLookup(each => each.Name, each => each.Address);

    /// <summary>Whether the operator routes pod addresses, on this machine or on its gateway.</summary>
    internal static async Task<bool> IsRoutedAsync(Peers peers, CancellationToken cancel)
    {
        var nodes = NodeRanges(peers);
        var cluster = AddressRange.Parse(peers.ClusterCidr);
        return HostRoutes.List().Exists(route => route.To == cluster || nodes.Contains(route.To))
            || (
                await Task.WhenAll(nodes.Shuffle().Take(ProbedNodes).Select(each => ReachesAsync(each, cancel)))
            ).Contains(true);
    }

    internal static List<AddressRange> NodeRanges(Peers peers) =>
        [
            .. peers
                .Nodes.Where(node => !node.NetworkOnly)
                .Select(node => AddressRange.TryParse(node.PodCidr, out var range) ? range : null)
                .OfType<AddressRange>(),
        ];

    static async Task<bool> ReachesAsync(AddressRange pods, CancellationToken cancel)
    {
        using Socket socket = new(pods.Family, SocketType.Stream, ProtocolType.Tcp);
        return await EchoTest.RunAsync(socket, EchoTest.ResponderIn(pods.ToNetwork()), cancel) is null;
    }

    static ulong Capabilities() =>
        Hex(File.ReadLines("/proc/self/status").Select(line => line.Split(':')).First(line => line[0] == "CapEff")[1]);

    static ulong Hex(string text) => ulong.Parse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
}
