using System.Net;

namespace Orchestrator.Model.Nodes;

/// <summary>The addresses that the internet can reach.</summary>
public static class PublicAddresses
{
    /// <summary>RFC 1918, RFC 6598 (which VPNs use), RFC 4193, link-local and loopback.</summary>
    static readonly IPNetwork[] Private = Array.ConvertAll(
        "10.0.0.0/8,172.16.0.0/12,192.168.0.0/16,100.64.0.0/10,169.254.0.0/16,127.0.0.0/8,fc00::/7,fe80::/10,::1/128".Split(
            ','
        ),
        range => IPNetwork.Parse(range)
    );

    public static IReadOnlyList<IPNetwork> PrivateRanges => Private;

    public static bool Contains(IPAddress address) => !Array.Exists(Private, range => range.Contains(address));

    public static bool Contains(string text) => IPAddress.TryParse(text, out var address) && Contains(address);
}
