using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Orchestrator.NodeAgent.Networking.Netlink;

namespace Orchestrator.NodeAgent.Networking.Firewall;

enum Verdict
{
    /// <summary>It never got to the filters, as for lack of a route.</summary>
    Unknown,
    Dropped,
    Rejected,
    Accepted,

    /// <summary>It was about to leave for a container or another machine.</summary>
    Forwarded,
}

/// <summary>
/// Sends packets through this machine's real filters. A temporary table counts each before the first filter and after
/// the last, where it drops it. So no program gets one, and neither it nor a rejection leaves the machine.
/// </summary>
sealed partial class PacketTrace(NetworkNamespace home)
{
    public const int MaxPackets = 256;

    const string TablePrefix = "orch_trace_";

    /// <summary>Source ports tell the packets apart. They are above Linux's ephemeral ones, in a slot for each trace.</summary>
    const int FirstPort = 61440,
        Slots = 16;

    /// <summary>As if from another machine.</summary>
    /// <exception cref="IOException">The kernel lacks something for it, or we lack the rights.</exception>
    public async Task<Verdict[]> ArrivingAsync(int device, IReadOnlyList<TestPacket> packets, CancellationToken cancel)
    {
        using TapDevice tap = new(home, "orchtrace%d");
        home.Run(() => IngressRedirect.Add(tap.Index, device));
        return await ArrivingAsync(tap, packets, cancel);
    }

    public Task<Verdict[]> ArrivingAsync(TapDevice tap, IReadOnlyList<TestPacket> packets, CancellationToken cancel) =>
        TraceAsync(tap.Index, packets, (_, bytes) => tap.Receive(bytes), cancel);

    /// <summary>As if from a program of this machine.</summary>
    public Task<Verdict[]> LeavingAsync(IReadOnlyList<TestPacket> packets, CancellationToken cancel) =>
        TraceAsync(Random.Shared.Next(), packets, Send, cancel);

    /// <summary>A killed process leaves its table.</summary>
    public async Task RemoveLeftoversAsync(CancellationToken cancel)
    {
        foreach (
            var (_, name) in FilterTables
                .List(home)
                .Where(each => each.Name.StartsWith(TablePrefix, StringComparison.Ordinal))
        )
            await Nft.RunAsync(home, Removal(name), cancel);
    }

    void Send(TestPacket packet, byte[] bytes)
    {
        using var socket = home.Run(() => new Socket(packet.To.AddressFamily, SocketType.Raw, ProtocolType.Raw));
        try
        {
            socket.SendTo(bytes, new IPEndPoint(packet.To, 0));
        }
        catch (SocketException)
        {
            // Every drop fails the call, ours too. The counters tell which it was.
        }
    }

    async Task<Verdict[]> TraceAsync(
        int id,
        IReadOnlyList<TestPacket> packets,
        Action<TestPacket, byte[]> send,
        CancellationToken cancel
    )
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(packets.Count, MaxPackets);
        if (packets.Count == 0)
            return [];
        var (table, firstPort) = (TablePrefix + (id % Slots), FirstPort + (id % Slots * MaxPackets));
        try
        {
            await Nft.RunAsync(home, Removal(table) + Rules(table, packets, firstPort), cancel);
            foreach (var (index, packet) in packets.Index())
                send(packet, packet.ToBytes(firstPort + index));
            var listed = await Nft.TextAsync(home, ["list", "table", "inet", table], null, cancel);
            var seen = Counted()
                .Matches(listed)
                .ToLookup(match => match.Groups[2].Value, match => Enum.Parse<Verdict>(match.Groups[1].Value));
            return [.. packets.Select((_, index) => seen[$"{index}"].DefaultIfEmpty().Max())];
        }
        finally
        {
            await Nft.RunAsync(home, Removal(table), CancellationToken.None);
        }
    }

    static string Removal(string table) => $"table inet {table} {{ }}\ndelete table inet {table}\n";

    // Each counter is named for the verdict that holds if no later one sees the packet.
    static string Rules(string table, IReadOnlyList<TestPacket> packets, int firstPort)
    {
        var ports = $"{firstPort}-{firstPort + MaxPackets - 1}";
        return $$"""
            table inet {{table}} {
                chain before { {{Count(Verdict.Dropped, Itself, "")}} }
                chain delivered { {{Count(Verdict.Accepted, Itself, "drop")}} }
                chain leaving { {{Count(Verdict.Forwarded, Itself, "drop")}} }
                chain resets { {{Count(Verdict.Rejected, Reset, "drop")}} }
                chain errors { {{Count(Verdict.Rejected, Error, "drop")}} }
                chain input_first { type filter hook input priority -100000; th sport {{ports}} jump before; }
                chain forward_first { type filter hook forward priority -100000; th sport {{ports}} jump before; }
                chain output_first {
                    type filter hook output priority -100000
                    th sport {{ports}} jump before
                    tcp dport {{ports}} jump resets
                    meta l4proto { 1, 58 } jump errors
                }
                chain input_last { type filter hook input priority 100000; th sport {{ports}} jump delivered; }
                chain before_snat { type filter hook postrouting priority 90; th sport {{ports}} jump leaving; }
            }

            """;

        string Count(Verdict verdict, Func<TestPacket, int, string> match, string action) =>
            string.Concat(
                packets.Select(
                    (packet, index) =>
                        $"{NftFamily.Of(packet.From).Word} {match(packet, firstPort + index)} counter {action} comment \"{verdict} {index}\"\n"
                )
            );

        static string Itself(TestPacket packet, int port) =>
            $"saddr {packet.From} meta l4proto {(int)packet.Protocol} th sport {port}";

        static string Reset(TestPacket packet, int port) => $"daddr {packet.From} tcp dport {port}";

        // An ICMP error quotes the packet after 8 bytes of its own.
        static string Error(TestPacket packet, int port) =>
            $"daddr {packet.From} @th,{(8 + (packet.IsIpv6 ? 40 : 20)) * 8},16 {port}";
    }

    [GeneratedRegex("""counter packets [1-9].* comment "(\w+) (\d+)""")]
    private static partial Regex Counted();
}
