using System.Net;
using System.Net.Sockets;

namespace Orchestrator.Model.Services;

/// <summary>Which addresses users may put behind a Service.</summary>
public static class EndpointAddresses
{
    static readonly IPNetwork LinkLocal = IPNetwork.Parse("169.254.0.0/16");

    /// <summary>A Service must not lead to a node's loopback or to its link-local neighbours (CVE-2020-8554 and similar).</summary>
    public static bool IsAllowed(string text, IpFamily family) =>
        Parse(text) is { } address && IsReachable(address, family);

    /// <summary>Null unless the text is an address and nothing else.</summary>
    public static IPAddress? Parse(string text) =>
        IPAddress.TryParse(text, out var address) && IsWhole(address, text) ? address : null;

    // 192.168.1 is parsed as 192.168.0.1, and an IPv6 address may come with brackets, a port or a zone.
    static bool IsWhole(IPAddress address, string text) =>
        address.AddressFamily == AddressFamily.InterNetwork
            ? address.ToString() == text
            : !text.AsSpan().ContainsAny('[', '%');

    static bool IsReachable(IPAddress address, IpFamily family) =>
        !IPAddress.IsLoopback(address)
        && address.AddressFamily switch
        {
            AddressFamily.InterNetwork => family == IpFamily.IPv4
                && !LinkLocal.Contains(address)
                && address.GetAddressBytes()[0] is not 0 and < 224,
            _ => family == IpFamily.IPv6
                && address is { IsIPv6LinkLocal: false, IsIPv6Multicast: false, IsIPv4MappedToIPv6: false, ScopeId: 0 }
                && !address.Equals(IPAddress.IPv6Any),
        };
}
