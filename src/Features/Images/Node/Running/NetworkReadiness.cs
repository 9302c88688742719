using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.Names;

namespace Orchestrator.NodeAgent.Builds.Running;

/// <summary>A new node is Ready before its pod network and DNS are. Pods are retried, but a build's step is not.</summary>
static class NetworkReadiness
{
    static readonly TimeSpan NetworkTimeout = TimeSpan.FromSeconds(60),
        DnsTimeout = TimeSpan.FromSeconds(10),
        Poll = TimeSpan.FromMilliseconds(100);

    /// <summary>Also returns after a timeout: the step then fails with what it lacks, if it needs it.</summary>
    public static async Task WaitAsync(NodeAgentOptions options, AgentNetwork network, CancellationToken cancel)
    {
        var waited = Stopwatch.StartNew();
        while (network.NameServer is null && waited.Elapsed < NetworkTimeout)
            await Task.Delay(Poll, cancel);
        if (!options.HasDnsServer || network.NameServer is not { } server)
            return;
        waited.Restart();
        while (!await AcceptsAsync(server, cancel) && waited.Elapsed < DnsTimeout)
            await Task.Delay(Poll, cancel);
    }

    static async Task<bool> AcceptsAsync(IPAddress server, CancellationToken cancel)
    {
        using Socket socket = new(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        return await EchoTest.ConnectAsync(socket, new(server, NameServer.Port), cancel) is null;
    }
}
