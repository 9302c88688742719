using System.Runtime.InteropServices;

namespace Orchestrator.NodeAgent.Networking.Netlink;

/// <summary>Makes what one interface receives arrive at another. Source: tc-mirred(8), tc-u32(8), linux/pkt_cls.h.</summary>
static class IngressRedirect
{
    const ushort NewFilter = 44,
        Kind = 1,
        Options = 2,
        U32Selector = 5,
        U32Actions = 7,
        FirstAction = 1,
        MirredParameters = 2;
    const int IngressHandle = unchecked((int)0xffff0000),
        IngressParent = -15,
        FirstForAllProtocols = 0x1_0300,
        TerminalWithOneKey = 0x1_0001,
        Stolen = 4,
        ToIngress = 3;
    const RequestFlags Create =
        RequestFlags.Request | RequestFlags.Acknowledge | RequestFlags.Create | RequestFlags.Exclusive;

    public static void Add(int from, int to)
    {
        using NetlinkSocket socket = new();
        socket.Send(
            new NetlinkMessage(RouteType.NewShaping, Create)
                .Fixed(Struct(0, from, IngressHandle, IngressParent, 0))
                .Text(Kind, "ingress"),
            "the ingress qdisc (sch_ingress)"
        );
        var filter = new NetlinkMessage(NewFilter, Create)
            .Fixed(Struct(0, from, 0, IngressHandle, FirstForAllProtocols))
            .Text(Kind, "u32");
        socket.Send(filter.Nested(Options, MatchAll), "a redirect (cls_u32, act_mirred)");

        void MatchAll(NetlinkMessage u32) =>
            u32.Bytes(U32Selector, Struct(TerminalWithOneKey, 0, 0, 0, 0, 0, 0, 0))
                .Nested(U32Actions, actions => actions.Nested(FirstAction, Redirect));

        void Redirect(NetlinkMessage action) =>
            action
                .Text(Kind, "mirred")
                .Nested(Options, options => options.Bytes(MirredParameters, Struct(0, 0, Stolen, 0, 0, ToIngress, to)));
    }

    static byte[] Struct(params int[] fields) => [.. MemoryMarshal.AsBytes(fields.AsSpan())];
}
