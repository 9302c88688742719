using System.Net;

namespace Orchestrator.Contracts;

/// <summary>Unspecified, loopback, link-local and multicast addresses, and the metadata services of clouds outside those.</summary>
public static class LocalAddresses
{
    /// <summary>Most clouds use a link-local address; then Alibaba, Azure, AWS, Google, Scaleway and Akamai.</summary>
    const string Metadata =
        "169.254.0.0/16,100.100.100.200/32,168.63.129.16/32,fd00:ec2::/32,fd20:ce::254/128,fd00:42::42/128,fd00:a9fe:a9fe::1/128";

    const string List = "0.0.0.0/8,127.0.0.0/8,224.0.0.0/4,::/96,fe80::/10,ff00::/8," + Metadata;

    static readonly IPNetwork[] Ranges = Array.ConvertAll(List.Split(','), IPNetwork.Parse);

    public static IReadOnlyList<IPNetwork> CloudMetadata { get; } =
        Array.ConvertAll(Metadata.Split(','), IPNetwork.Parse);

    public static bool Contain(IPAddress address) => Array.Exists(Ranges, range => range.Contains(address));
}
