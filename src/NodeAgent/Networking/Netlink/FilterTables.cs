using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Networking.Netlink;

/// <summary>
/// Whether a table of the packet filter stands: other programs flush them all, ours too, as a reload of nftables.service does. Asked of the kernel itself, because it is asked
/// every few seconds. Source: linux/netfilter/nfnetlink.h and nf_tables.h.
/// </summary>
static class FilterTables
{
    const int NetfilterProtocol = 12;
    const ushort AskedType = (10 << 8) | 1, GetGeneration = (10 << 8) | 16;
    const ushort TableName = 1;
    const byte AfInet = 2, AfInet6 = 10;

    /// <summary>A number that every change of nftables raises.</summary>
    public static uint Generation(NetworkNamespace home) => BitConverter.ToUInt32(Query(home, GetGeneration, RequestFlags.Acknowledge).Single().First);

    /// <summary>Those that see IP packets.</summary>
    public static List<(string Family, string Name)> List(NetworkNamespace home) =>
    [
        .. from table in Query(home, AskedType, RequestFlags.Dump)
           let family = table.Family switch { 1 => "inet", AfInet => "ip", AfInet6 => "ip6", _ => "" }
           where family != ""
           select (family, System.Text.Encoding.UTF8.GetString(table.First).TrimEnd('\0')),
    ];

    /// <summary>The family and attribute 1 of each response.</summary>
    static List<(byte Family, byte[] First)> Query(NetworkNamespace home, ushort type, RequestFlags flags) => home.Run(() =>
    {
        using NetlinkSocket socket = new(NetfilterProtocol);
        List<(byte, byte[])> found = [];
        var errno = socket.Exchange(new NetlinkMessage(type, RequestFlags.Request | flags).Fixed(new byte[4]), "nftables",
            (_, body) => found.Add((body[0], NetlinkAttributes.Of(body, 4).First(each => each.Type == 1).Value)));
        return errno == 0 ? found : throw new SyscallException("nfnetlink", errno, "nftables");
    });

    /// <exception cref="SyscallException">The kernel does not say.</exception>
    public static bool Has(NetworkNamespace home, NftFamily family, string table) => home.Run(() =>
    {
        using NetlinkSocket socket = new(NetfilterProtocol);
        ReadOnlySpan<byte> head = [family.Family == IpFamily.IPv6 ? AfInet6 : AfInet, 0, 0, 0];
        var errno = socket.TrySend(new NetlinkMessage(AskedType, RequestFlags.Request | RequestFlags.Acknowledge).Fixed(head).Text(TableName, table), $"table {table}");
        return errno is 0 or Errno.Enoent ? errno == 0 : throw new SyscallException("nfnetlink gettable", errno, $"table {table}");
    });
}
