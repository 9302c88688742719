using System.Net;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Networking.Netlink;

sealed record HostRoute(AddressRange To, int Interface, string Device, int Table)
{
    public override string ToString() =>
        $"{To}{(Device is "" ? "" : $" dev {Device}")}{(Table == Routes.MainTable ? "" : $" table {Table}")}";
}

/// <summary>The routes of other programs, in all tables of the calling thread's namespace. Source: rtnetlink(7).</summary>
static class HostRoutes
{
    const int HeaderBytes = 12;
    const byte Unicast = 1,
        Local = 2;
    const ushort Destination = 1,
        OutputInterface = 4,
        Table = 15;

    /// <summary>Only those that lead somewhere.</summary>
    public static List<HostRoute> List()
    {
        using NetlinkSocket socket = new();
        List<HostRoute> routes = [];
        var errno = socket.Exchange(
            new NetlinkMessage(RouteType.GetRoute, RequestFlags.Request | RequestFlags.Dump).Fixed(
                new byte[HeaderBytes]
            ),
            "routes",
            (_, body) =>
            {
                if (body[5] == Routes.OurProtocol || body[7] is not (Unicast or Local))
                    return;
                var values = NetlinkAttributes.Of(body, HeaderBytes).ToLookup(each => each.Type, each => each.Value);
                if (body[0] is 2 or 10 && values[Destination].FirstOrDefault() is { } to)
                    routes.Add(new(new(new IPAddress(to), body[1]), Number(OutputInterface), "", Number(Table)));

                int Number(ushort type) => values[type].Select(value => BitConverter.ToInt32(value)).FirstOrDefault();
            }
        );
        if (errno != 0)
            throw new SyscallException("rtnetlink getroute", errno, "routes");
        return
        [
            .. from same in routes.GroupBy(route => route.Interface)
            let device = same.Key == 0 ? "" : new Links(socket).NameOf(same.Key)
            where !device.StartsWith("orch", StringComparison.Ordinal)
            from route in same
            select route with
            {
                Device = device,
            },
        ];
    }
}
