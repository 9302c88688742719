using System.Net;

namespace Orchestrator.Contracts;

/// <summary>Unspecified, loopback, link-local and multicast addresses, and the metadata services of clouds outside those.</summary>
public static class LocalAddresses
{
    const string List =
        "0.0.0.0/8,127.0.0.0/8,169.254.0.0/16,224.0.0.0/4,::/96,fe80::/10,ff00::/8,"
        + "100.100.100.200/32,168.63.129.16/32,fd00:ec2::/32,fd20:ce::254/128";

    static readonly IPNetwork[] Ranges = Array.ConvertAll(List.Split(','), IPNetwork.Parse);

    public static bool Contain(IPAddress address) => Array.Exists(Ranges, range => range.Contains(address));
}
