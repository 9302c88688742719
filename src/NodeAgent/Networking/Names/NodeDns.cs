using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts.Outcomes;

namespace Orchestrator.NodeAgent.Networking.Names;

/// <summary>Runs a node's DNS server from the records that its agent publishes, whether or not the agent runs.</summary>
public static class NodeDns
{
    internal const string MachineResolvConf = "/etc/resolv.conf";

    /// <summary>Short until the node has a network: its first pod follows at once.</summary>
    static readonly TimeSpan FirstPoll = TimeSpan.FromMilliseconds(50);

    /// <summary>For a change of the node's address range, which is rare. Queries read the records themselves.</summary>
    static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    /// <summary>Serves until cancelled, then finishes the queries in flight. If there are records, the sockets are open when this returns its task.</summary>
    /// <param name="listen">Returns a bound socket, listening if it is for TCP.</param>
    public static async Task RunAsync(
        string runDirectory,
        Func<IPEndPoint, SocketType, Socket> listen,
        OutcomeLog outcomes,
        TimeProvider time,
        ILogger log,
        CancellationToken cancel
    )
    {
        DnsRecordsReader records = new(runDirectory, log);
        NameServer server = new(
            listen,
            () => records.Read()?.Services,
            () => records.Read()?.Network.Ipv6,
            new Upstream(MachineResolvConf, time) { Outcomes = outcomes },
            time,
            log
        )
        {
            Clients = new(runDirectory),
            Home = new(null),
        };
        while (!cancel.IsCancellationRequested)
        {
            if (records.Read()?.Network is not { } network)
            {
                await Task.Delay(FirstPoll, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                continue;
            }

            using PeriodicTimer timer = new(Poll, time);
            using var moved = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            var serving = server.RunAsync(network.OwnRange, network.AllPods, moved.Token);
            while (
                !serving.IsCompleted
                && records.Read()?.Network is { } now
                && (now.OwnRange, now.AllPods) == (network.OwnRange, network.AllPods)
            )
                await Task.WhenAny(serving, timer.WaitForNextTickAsync(CancellationToken.None).AsTask());
            await moved.CancelAsync();
            await serving;
        }
    }
}
