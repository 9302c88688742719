using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Orchestrator.NodeAgent.Networking.Netlink;

namespace Orchestrator.NodeAgent.Networking.Firewall;

/// <summary>A port that a machine's roles use.</summary>
public sealed record NeededPort(int Number, ProtocolType Protocol)
{
    /// <summary>For clients anywhere, not only for the cluster's machines.</summary>
    public bool IsPublic { get; init; }

    /// <summary>Nothing listens there, and a rejection is as good as a reset.</summary>
    public bool MayReject { get; init; }

    /// <summary>The cluster works without it for now.</summary>
    public bool IsOptional { get; init; }

    public override string ToString() => $"{Number}/{(Protocol == ProtocolType.Tcp ? "tcp" : "udp")}";
}

/// <param name="Message">Ends with the remedy.</param>
/// <param name="IsFatal">False if the cluster may work all the same.</param>
public sealed record HostProblem(string Message, bool IsFatal);

/// <summary>Tests with real packets whether this machine's firewall lets the cluster's ports through.</summary>
/// <param name="local">Where other machines' connections arrive.</param>
/// <param name="peers">Machines of the cluster, as far as they are known.</param>
/// <param name="networkNamespace">Null for the process's own.</param>
public sealed partial class PortCheck(IPAddress local, IReadOnlyList<IPAddress> peers, string? networkNamespace = null)
{
    /// <summary>Of the addresses that rules name.</summary>
    const int MaxNamed = 16;

    readonly NetworkNamespace _home = new(networkNamespace);

    /// <exception cref="IOException">The test can't run here.</exception>
    public async Task<HostProblem?> RunAsync(IReadOnlyList<NeededPort> ports, CancellationToken cancel)
    {
        var addresses = _home.WithLinks(links => links.Addresses());
        if (IPAddress.IsLoopback(local) || addresses.Find(each => each.Address.Equals(local)) is not { Index: > 0 } own)
            return null;
        var tables = await new FirewallReader(_home).ReadAsync(cancel);
        var known = peers.Where(IsRemote).Take(2).ToList();
        var routed = _home
            .Run(HostRoutes.List)
            .Where(route => route.Interface == own.Index && route.To.PrefixLength > 1);
        var neighbors = known is []
            ? routed
                .OrderBy(route => route.To.OffsetOf(local) is null)
                .SelectMany(route => Samples(route.To))
                .Where(IsRemote)
                .Take(2)
                .Append(Stranger(local))
                .ToList()
            : known;
        var named = tables
            .SelectMany(table => Source().Matches(table.Text))
            .SelectMany(match => match.Groups[1].Value.Split(','))
            .SelectMany(Samples)
            .Where(IsRemote)
            .Distinct()
            .Take(MaxNamed)
            .ToList();

        var blocked = await BlockedAsync(
            ports,
            port => port.IsPublic ? [Stranger(local), .. neighbors] : neighbors,
            Arriving
        );

        // They may be open to just the right machines, or to a CDN.
        var open = await VerdictsAsync(blocked, port => port.IsPublic || known is [] ? named : [], Arriving);
        var closed = blocked.FindAll(port => !open[port].Any(verdict => Passes(port, verdict)));
        var outgoing = await BlockedAsync(
            ports.Where(port => !port.IsPublic).Select(port => port with { MayReject = false }),
            _ => neighbors,
            packets =>
                new PacketTrace(_home).LeavingAsync(
                    [.. packets.Select(each => each with { From = each.To, To = each.From })],
                    cancel
                )
        );
        if (blocked.Count + outgoing.Count == 0)
            return null;

        FirewallRemedy remedy = new(tables, NftFamily.Of(local));
        var zone = Firewalld.ZoneOf(tables, _home.WithLinks(links => links.NameOf(own.Index)));
        foreach (var same in blocked.GroupBy(port => (port.Protocol, port.IsPublic), port => port.Number))
            remedy.AllowPorts("input", same.Key.IsPublic ? null : local, same.Key.Protocol, [.. same], zone);
        foreach (var same in outgoing.GroupBy(port => port.Protocol, port => port.Number))
            remedy.AllowPorts("output", null, same.Key, [.. same]);
        var parts = new (string How, List<NeededPort> Ports)[]
        {
            ("incoming", closed),
            ("all but some senders to", [.. blocked.Except(closed)]),
            ("outgoing", outgoing),
        }
            .Where(part => part.Ports.Count > 0)
            .Select(part => $"{part.How} {string.Join(", ", part.Ports)}");
        return new(
            $"{remedy.Firewalls} blocks {string.Join(" and ", parts)}; {remedy}",
            closed.Concat(outgoing).Any(port => !port.IsOptional)
        );

        Task<Verdict[]> Arriving(IReadOnlyList<TestPacket> packets) =>
            new PacketTrace(_home).ArrivingAsync(own.Index, packets, cancel);

        bool IsRemote(IPAddress address) =>
            address.AddressFamily == local.AddressFamily
            && !IPAddress.IsLoopback(address)
            && !addresses.Exists(each => each.Address.Equals(address));
    }

    /// <summary>A sender that no rule favors. It varies, since an intrusion filter may ban it. Source: RFC 5737, RFC 3849.</summary>
    internal static IPAddress Stranger(IPAddress to) =>
        AddressRange
            .Parse(
                to.AddressFamily == AddressFamily.InterNetworkV6 ? "2001:db8:ffff::/64"
                : to.GetAddressBytes()[0] == 198 ? "192.0.2.0/24"
                : "198.51.100.0/24"
            )
            .At(Random.Shared.Next(100, 250));

    static bool Passes(NeededPort port, Verdict verdict) =>
        verdict >= (port.MayReject ? Verdict.Rejected : Verdict.Accepted);

    static IEnumerable<IPAddress> Samples(AddressRange range) =>
        range.Count > 2 ? [range.At(2), range.At(1)] : [range.First, range.Last];

    static IEnumerable<IPAddress> Samples(string text) =>
        AddressRange.TryParse(text.Trim(), out var range) ? Samples(range).Take(1)
        : IPAddress.TryParse(text.Trim(), out var one) ? [one]
        : [];

    async Task<List<NeededPort>> BlockedAsync(
        IEnumerable<NeededPort> ports,
        Func<NeededPort, List<IPAddress>> senders,
        Func<IReadOnlyList<TestPacket>, Task<Verdict[]>> trace
    )
    {
        var verdicts = await VerdictsAsync(ports, senders, trace);
        return verdicts.FirstOrDefault(same => same.Max() == Verdict.Unknown) is { } lost
            ? throw new IOException(
                $"packets for {lost.Key} are lost before the firewall, for lack of a route or in a prerouting chain"
            )
            :
            [
                .. verdicts
                    .Where(same => !Passes(same.Key, same.First(verdict => verdict != Verdict.Unknown)))
                    .Select(same => same.Key),
            ];
    }

    async Task<ILookup<NeededPort, Verdict>> VerdictsAsync(
        IEnumerable<NeededPort> ports,
        Func<NeededPort, List<IPAddress>> senders,
        Func<IReadOnlyList<TestPacket>, Task<Verdict[]>> trace
    )
    {
        var tries = ports
            .SelectMany(senders, (port, sender) =>
                (Port: port, Packet: new TestPacket(sender, local, port.Protocol, port.Number))
            )
            .ToList();
        return tries
            .Zip(tries is [] ? [] : await trace([.. tries.Select(each => each.Packet)]))
            .ToLookup(each => each.First.Port, each => each.Second);
    }

    [GeneratedRegex(@"(?: -s|saddr(?: \{)?) ((?:[\da-f.:/]+(?:, )?)+)")]
    private static partial Regex Source();
}
