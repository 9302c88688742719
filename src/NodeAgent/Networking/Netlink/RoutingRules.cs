using System.Net;
using System.Net.Sockets;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Networking.Netlink;

/// <summary>
/// Keeps the cluster's ranges in the main table where a VPN or a cloud agent sends everything to a table of its own.
/// Source: ip-rule(8), linux/fib_rules.h.
/// </summary>
sealed class RoutingRules(NetlinkSocket socket)
{
    const ushort NewRule = 32,
        DeleteRule = 33,
        GetRule = 34,
        Destination = 1,
        Priority = 6,
        Protocol = 21;
    const int HeaderBytes = 12,
        OurPriority = 79;
    const byte ToTable = 1,
        KernelProtocol = 2;

    /// <summary>Makes ours exactly these, or none while no other program has a rule.</summary>
    public void Set(IEnumerable<AddressRange> ranges)
    {
        List<AddressRange> present = [];
        var hasOthers = false;
        var errno = socket.Exchange(
            new NetlinkMessage(GetRule, RequestFlags.Request | RequestFlags.Dump).Fixed(new byte[HeaderBytes]),
            "rules",
            (_, body) =>
            {
                var values = NetlinkAttributes.Of(body, HeaderBytes).ToLookup(each => each.Type, each => each.Value);
                var owner = values[Protocol].FirstOrDefault();
                if (owner is [Routes.OurProtocol] && values[Destination].FirstOrDefault() is { } to)
                    present.Add(new(new IPAddress(to), body[1]));
                else
                    hasOthers |= owner is not [KernelProtocol];
            }
        );
        if (errno is not (0 or Errno.Enotsup)) // a kernel without policy routing
            throw new SyscallException("rtnetlink getrule", errno, "rules");
        List<AddressRange> wanted = hasOthers ? [.. ranges] : [];
        foreach (var range in wanted.Except(present))
            Send(NewRule, RequestFlags.Create, range);
        foreach (var range in present.Except(wanted))
            Send(DeleteRule, 0, range);
    }

    void Send(ushort type, RequestFlags flags, AddressRange to)
    {
        var header = new byte[HeaderBytes];
        (header[0], header[1], header[4], header[7]) = (
            to.Family == AddressFamily.InterNetwork ? (byte)2 : (byte)10,
            (byte)to.PrefixLength,
            Routes.MainTable,
            ToTable
        );
        var message = new NetlinkMessage(type, RequestFlags.Request | RequestFlags.Acknowledge | flags)
            .Fixed(header)
            .Bytes(Destination, to.First.GetAddressBytes())
            .Number(Priority, OurPriority)
            .Bytes(Protocol, [Routes.OurProtocol]);
        socket.Send(message, $"routing rule for {to}");
    }
}
