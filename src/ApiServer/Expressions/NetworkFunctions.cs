using System.Net;
using System.Net.Sockets;

namespace Orchestrator.ApiServer.Expressions;

/// <summary>IP addresses and CIDR ranges.</summary>
static class NetworkFunctions
{
    public static IEnumerable<Overload> All() =>
        [
            new("isIP(string) bool", a => ParseIp(a.Text(0)) is not null),
            new("ip(string) ip", a => IpAt(a, 0)),
            new("ip.isCanonical(string) bool", a => IpAt(a, 0).Address.ToString() == a.Text(0)),
            new("string(ip) string", a => IpAt(a, 0).Address.ToString()),
            new(".family(ip) int", a => IpAt(a, 0).IsV4 ? 4L : 6L),
            new(".isUnspecified(ip) bool", a => IsIn(a, "0.0.0.0/32", "::/128")),
            new(".isLoopback(ip) bool", a => IsIn(a, "127.0.0.0/8", "::1/128")),
            new(".isLinkLocalUnicast(ip) bool", a => IsIn(a, "169.254.0.0/16", "fe80::/10")),
            new(".isLinkLocalMulticast(ip) bool", a =>
                IsIn(a, "224.0.0.0/24") || (IsIn(a, "ff00::/8") && (IpAt(a, 0).Address.GetAddressBytes()[1] & 0xF) == 2)
            ),
            new(".isGlobalUnicast(ip) bool", a =>
                !IsIn(a, "0.0.0.0/32", "255.255.255.255/32", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/4")
                && !IsIn(a, "::/127", "fe80::/10", "ff00::/8")
            ),
            new("isCIDR(string) bool", a => ParseCidr(a.Text(0)) is not null),
            new("cidr(string) cidr", a => CidrAt(a, 0)),
            new("string(cidr) string", a => $"{CidrAt(a, 0).Ip.Address}/{CidrAt(a, 0).Bits}"),
            new(".ip(cidr) ip", a => CidrAt(a, 0).Ip),
            new(".prefixLength(cidr) int", a => (long)CidrAt(a, 0).Bits),
            new(".masked(cidr) cidr", a => CidrAt(a, 0) with { Ip = new Ip(CidrAt(a, 0).Network.BaseAddress) }),
            new(".containsIP(cidr, dyn) bool", a => CidrAt(a, 0).Network.Contains(IpAt(a, 1).Address)),
            new(".containsCIDR(cidr, dyn) bool", a =>
                CidrAt(a, 0).Bits <= CidrAt(a, 1).Bits && CidrAt(a, 0).Network.Contains(CidrAt(a, 1).Ip.Address)
            ),
        ];

    // .NET also takes octal and short forms, brackets and zones.
    static Ip? ParseIp(string text) =>
        text.Length <= 45
        && !text.ContainsAny('%', '[')
        && IPAddress.TryParse(text, out var address)
        && !address.IsIPv4MappedToIPv6
        && (address.AddressFamily == AddressFamily.InterNetworkV6 || address.ToString() == text)
            ? new Ip(address)
            : null;

    static Cidr? ParseCidr(string text) =>
        text.Length <= 49
        && text.Split('/') is [var address, var length]
        && ParseIp(address) is { } ip
        && byte.TryParse(length, out var bits)
        && $"{bits}" == length
        && bits <= (ip.IsV4 ? 32 : 128)
            ? new Cidr(ip, bits)
            : null;

    static Ip IpAt(Arguments a, int index) =>
        a[index] as Ip
        ?? ParseIp(a[index] as string ?? "")
        ?? throw new CelException("IP Address parse error during conversion from string");

    static Cidr CidrAt(Arguments a, int index) =>
        a[index] as Cidr
        ?? ParseCidr(a[index] as string ?? "")
        ?? throw new CelException("network address parse error during conversion from string");

    static bool IsIn(Arguments a, params string[] networks) =>
        networks.Any(network => IPNetwork.Parse(network).Contains(IpAt(a, 0).Address));

    sealed record Ip(IPAddress Address) : IOpaqueValue
    {
        public string TypeName => "ip";

        public bool IsV4 => Address.AddressFamily == AddressFamily.InterNetwork;
    }

    sealed record Cidr(Ip Ip, int Bits) : IOpaqueValue
    {
        public string TypeName => "cidr";

        public IPNetwork Network => new(Ip.Address, Bits);
    }
}
