using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Orchestrator.NodeAgent.Networking.Netlink;
using Orchestrator.NodeAgent.Supervision;
using Orchestrator.NodeAgent.Uplink;

namespace Orchestrator.NodeAgent.Networking;

/// <summary>
/// Answers on the link for the addresses of services that the control plane has given to this node, and no longer than the node's lease runs: another node may have them then.
/// Each address is lent to the interface for what is left of the lease, so that it goes even when this agent can't take it away.
/// </summary>
/// <param name="objects">Those of which the packet filter knows: before that, the address would lead to the node's own ports.</param>
sealed partial class Announcer(NetworkNamespace home, IPAddress nodeAddress, string node, Func<NetworkObjects> objects, ChangeSignal changes, NodeLease lease, TimeProvider time, ILogger log)
{
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>How often the link is told of a new address: one word of it may be lost.</summary>
    const int Tellings = 3;

    readonly Dictionary<IPAddress, int> _told = [];

    public async Task RunAsync(CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested)
        {
            var changed = changes.Next;
            var left = lease.Remaining;
            HashSet<IPAddress> wanted = left > TimeSpan.Zero ? [.. Wanted()] : [];
            if (wanted.Count > 0 || _told.Count > 0)
            {
                try
                {
                    home.Run(() => Hold(wanted, left));
                }
                catch (Exception e) when (e is IOException or SocketException)
                {
                    LogTrouble(log, e.Message);
                }
            }

            await Task.Delay(Pause, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // The lease is no signal, so an address that waits for it keeps the loop running.
            if (_told.Count == 0 && !Wanted().Any()) await changed.WaitAsync(cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    IEnumerable<IPAddress> Wanted() =>
        from known in objects().All.Values
        let status = known.Service?.Status
        where status?.AnnouncedBy == node
        from address in status.Addresses
        select IPAddress.Parse(address);

    void Hold(HashSet<IPAddress> wanted, TimeSpan left)
    {
        using NetlinkSocket socket = new();
        Links links = new(socket);
        if (links.IndexAt(nodeAddress) is not { } index)
            throw new IOException($"no interface has this node's address {nodeAddress}, so load balancer addresses can't be announced");
        foreach (var gone in _told.Keys.Where(address => !wanted.Contains(address)).ToList())
        {
            links.TakeAddress(index, gone);
            _told.Remove(gone);
            LogGone(log, gone);
        }

        var mac = links.MacOf(index);
        foreach (var address in wanted)
        {
            // Whole seconds, rounded up: it is asked for again long before.
            links.LendAddress(index, address, (uint)Math.Ceiling(left.TotalSeconds));
            if (!_told.TryGetValue(address, out var times)) LogTaken(log, address);
            if (times >= Tellings) continue;
            if (mac is not null && address.AddressFamily == AddressFamily.InterNetworkV6) NeighbourAdvertisement.Send(index, mac, address);
            else if (mac is not null) GratuitousArp.Send(index, mac, address);
            _told[address] = times + 1;
        }
    }

    [LoggerMessage(190, LogLevel.Information, "announcing {Address} (ARP/NDP)")]
    private static partial void LogTaken(ILogger log, IPAddress address);

    [LoggerMessage(191, LogLevel.Information, "stopped announcing {Address}")]
    private static partial void LogGone(ILogger log, IPAddress address);

    [LoggerMessage(192, LogLevel.Error, "failed to announce load balancer addresses: {Problem}")]
    private static partial void LogTrouble(ILogger log, string problem);
}
