using System.Net;
using Orchestrator.NodeAgent.Networking.Netlink;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Networking;

/// <summary>
/// Puts the public address of a machine behind 1:1 NAT on its loopback interface. The daemon and its pods connect to that
/// address too, and many routers do not send such packets back.
/// </summary>
public static class AdvertisedAddress
{
    /// <summary>Also removes the one of an earlier start.</summary>
    /// <param name="address">Null for none.</param>
    /// <exception cref="IOException">The kernel rejects it.</exception>
    public static void Set(string runDirectory, IPAddress? address)
    {
        var note = Path.Combine(runDirectory, "advertised-address");
        var added = File.Exists(note) && IPAddress.TryParse(File.ReadAllText(note), out var noted) ? noted : null;
        if (added is null && address is null)
            return;
        using NetlinkSocket socket = new();
        Links links = new(socket);
        if (added is not null && !added.Equals(address))
        {
            links.TakeAddress(links.Index("lo"), added);
            File.Delete(note);
        }

        if (address is null || links.IndexAt(address) is not null)
            return;
        PrivateDirectory.Make(runDirectory);
        File.WriteAllText(note, $"{address}");
        links.LendAddress(links.Index("lo"), address, uint.MaxValue); // which means for ever
    }
}
