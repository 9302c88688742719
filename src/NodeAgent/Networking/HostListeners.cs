using System.Globalization;
using System.Net;
using Orchestrator.Contracts;

namespace Orchestrator.NodeAgent.Networking;

/// <summary>Finds the programs that listen in the node's own network. Source: proc_net(5).</summary>
static class HostListeners
{
    /// <summary>With the state of a listener: TCP_LISTEN, and TCP_CLOSE for a UDP socket without a peer.</summary>
    static readonly (string Table, string State)[] Tables =
    [
        ("tcp", "0A"),
        ("tcp6", "0A"),
        ("udp", "07"),
        ("udp6", "07"),
    ];

    public static IEnumerable<HeldPort> At(NetworkNamespace home, IReadOnlySet<int> ports)
    {
        var found = List(home).Where(each => ports.Contains(each.Value.Port)).ToDictionary();
        NamePrograms(found);
        foreach (var port in found.Values.Where(each => each.Address is "0.0.0.0" or "::"))
            port.Address = "";
        return found.Values.Distinct();
    }

    /// <summary>By socket, with wildcard addresses as they are, and without the programs.</summary>
    public static Dictionary<string, HeldPort> List(NetworkNamespace home) =>
        home.Run(() => Tables.SelectMany(Read).DistinctBy(each => each.Link).ToDictionary());

    public static void NamePrograms(Dictionary<string, HeldPort> found)
    {
        foreach (
            var process in Directory
                .EnumerateDirectories("/proc")
                .TakeWhile(_ => found.Values.Any(each => each.Program.Length == 0))
        )
            NameProgram(process, found);
    }

    /// <summary>Each with the text of a link to it in /proc/PID/fd.</summary>
    static IEnumerable<(string Link, HeldPort Port)> Read((string Table, string State) source)
    {
        var path = $"/proc/thread-self/net/{source.Table}";
        var rows = (File.Exists(path) ? File.ReadLines(path).Skip(1) : []).Select(line =>
            line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
        );

        // TCP's listeners come before its many connections.
        return from fields in rows.TakeWhile(fields => source.Table[0] == 'u' || fields[3] == source.State)
            where fields[3] == source.State
            let local = fields[1].Split(':')
            select (
                $"socket:[{fields[9]}]",
                new HeldPort
                {
                    Protocol = source.Table[..3].ToUpperInvariant(),
                    Address = AddressOf(local[0]),
                    Port = (int)Hex(local[1]),
                }
            );
    }

    /// <summary>The kernel prints 32-bit words in the machine's byte order.</summary>
    static string AddressOf(string hex)
    {
        IPAddress address = new(hex.Chunk(8).SelectMany(word => BitConverter.GetBytes(Hex(word))).ToArray());
        return $"{(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address)}";
    }

    static uint Hex(ReadOnlySpan<char> text) => uint.Parse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    static void NameProgram(string process, Dictionary<string, HeldPort> sockets)
    {
        try
        {
            foreach (
                var file in Directory.Exists($"{process}/fd")
                    ? Directory.EnumerateFileSystemEntries($"{process}/fd")
                    : []
            )
                sockets
                    .GetValueOrDefault(new FileInfo(file).LinkTarget ?? "")
                    ?.Program = File.ReadAllText($"{process}/comm").Trim();
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            // The process has ended or is hidden. Its port is reported without a name.
        }
    }
}
