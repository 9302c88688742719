using System.Globalization;
using Orchestrator.Contracts;

namespace Orchestrator.NodeAgent.Metrics;

readonly record struct Traffic(long Bytes, long Packets, long Errors, long Dropped);

/// <summary>The traffic of a network interface. Source: proc_pid_net(5).</summary>
sealed record InterfaceCounters(string Name, Traffic Received, Traffic Sent)
{
    public const string OwnFile = "/proc/thread-self/net/dev";

    /// <summary>The node's interfaces as their veth peers, the pods, see them.</summary>
    public static Dictionary<string, NetworkCounters> Read() => Parse(File.ReadLines(OwnFile));

    /// <summary>Each line has a name, eight numbers for receiving and eight for sending.</summary>
    public static IEnumerable<InterfaceCounters> In(IEnumerable<string> lines) =>
        lines
            .Skip(2)
            .Select(line => line.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries))
            .Select(words => new InterfaceCounters(words[0], TrafficAt(words, 1), TrafficAt(words, 9)))
            .DistinctBy(each => each.Name); // one may be listed twice while others come and go

    internal static Dictionary<string, NetworkCounters> Parse(IEnumerable<string> lines) =>
        In(lines)
            .ToDictionary(
                each => each.Name,
                each => new NetworkCounters
                {
                    SentBytes = each.Received.Bytes,
                    SentPackets = each.Received.Packets,
                    ReceivedBytes = each.Sent.Bytes,
                    ReceivedPackets = each.Sent.Packets,
                }
            );

    static Traffic TrafficAt(string[] words, int first)
    {
        return new(Number(0), Number(1), Number(2), Number(3));

        long Number(int index) => long.Parse(words[first + index], CultureInfo.InvariantCulture);
    }
}
