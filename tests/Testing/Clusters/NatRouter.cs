namespace Orchestrator.Testing.Clusters;

/// <summary>A home router, which randomises ports and lets nothing in, or a cloud's 1:1 NAT. Neither sends packets back in.</summary>
public static class NatRouter
{
    /// <summary>The same behind every router.</summary>
    public const string PrivateAddress = "192.168.1.2";

    /// <summary>Moves a host's eth0 and its address to the router. Both are given as paths of network namespaces.</summary>
    public static async Task InsertAsync(string router, string host, string address, bool oneToOne)
    {
        await RunAsync(host, $"ip link set eth0 netns {router}");
        await RunAsync(
            router,
            $$"""
            ip address add {{address}}/24 dev eth0
            ip link set eth0 up
            ip link add inside type veth peer name eth0 netns {{host}}
            ip address add 192.168.1.1/24 dev inside
            ip link set inside up
            echo 1 >/proc/sys/net/ipv4/ip_forward
            nft 'table ip router {
                chain in { type nat hook prerouting priority -100; {{(
                oneToOne ? $"iifname eth0 dnat to {PrivateAddress};" : ""
            )}} }
                chain out { type nat hook postrouting priority 100; oifname eth0 masquerade {{(
                oneToOne ? "" : "fully-random"
            )}}; }
                chain own { type filter hook input priority 0; policy drop; }
            }'
            """
        );
        await RunAsync(
            host,
            $"ip address add {PrivateAddress}/24 dev eth0; ip link set eth0 up; ip route add default via 192.168.1.1"
        );
    }

    static Task<ShellResult> RunAsync(string network, string script) =>
        Shell.RunAsync("nsenter", $"--net={network}", "sh", "-ec", script);
}
