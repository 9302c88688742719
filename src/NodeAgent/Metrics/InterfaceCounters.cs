using System.Globalization;
using Orchestrator.Contracts;

namespace Orchestrator.NodeAgent.Metrics;

/// <summary>Traffic of the node's interfaces as their veth peers, the pods, see it. Source: proc_pid_net(5).</summary>
static class InterfaceCounters
{
    public static Dictionary<string, NetworkCounters> Read() => Parse(File.ReadLines("/proc/thread-self/net/dev"));

    /// <summary>Each line has a name, eight numbers for receiving and eight for sending.</summary>
    internal static Dictionary<string, NetworkCounters> Parse(IEnumerable<string> lines)
    {
        Dictionary<string, NetworkCounters> found = [];
        foreach (
            var words in lines.Skip(2).Select(line => line.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries))
        )
        {
            found[words[0]] = new()
            {
                SentBytes = Number(1),
                SentPackets = Number(2),
                ReceivedBytes = Number(9),
                ReceivedPackets = Number(10),
            };

            long Number(int index) => long.Parse(words[index], CultureInfo.InvariantCulture);
        }

        return found;
    }
}
