using Orchestrator.NodeAgent.Networking;

namespace Orchestrator.NodeAgent.Tests.Networking;

/// <summary>The pod network beside other programs' rules and routes.</summary>
public sealed class CoexistenceTests : TwoNodeTests
{
    [Theory]
    [InlineData("for c in INPUT FORWARD; do iptables-nft -A $c -j REJECT --reject-with icmp-host-prohibited; done")]
    [InlineData("for c in INPUT FORWARD OUTPUT; do iptables-legacy -P $c DROP; done")]
    [InlineData(
        "iptables-nft -N end; iptables-nft -A end -m state --state NEW -j DROP; for c in INPUT FORWARD; do iptables-nft -A $c -j end; done"
    )]
    [InlineData("ip route add default via 192.0.2.2 table 52; ip rule add pref 5270 lookup 52")]
    [InlineData("ip route add 10.96.0.0/16 via 192.0.2.2")]
    public async Task Pods_connect_and_a_reset_restores_the_host(string setup)
    {
        await A.ShellAsync(setup);
        var before = await A.SnapshotAsync();
        using PodServer api = new("api", A.Host.Path, 6440);

        await StartAsync();

        AssertPodsConnect();
        Assert.Equal($"api sees {A.PodIp}", PodServer.Ask(A.Pod.Network, "192.0.2.1", 6440));
        var rules = await RulesAsync();
        await StartAsync();
        Assert.Equal(rules, await RulesAsync());
        await A.ResetAsync();
        Assert.Equal(before, await A.SnapshotAsync());

        Task<string> RulesAsync() => A.ShellAsync("(iptables-nft -S; iptables-legacy -S; ip rule) 2>&1");
    }

    [Fact]
    public async Task An_administrators_denial_still_holds_for_pods()
    {
        await A.ShellAsync("iptables-nft -P INPUT DROP; iptables-nft -A INPUT -s 10.0.0.0/8 -j REJECT");
        using PodServer ssh = new("ssh", A.Host.Path, 22),
            dns = new("dns", A.Host.Path, 53);

        await StartAsync();

        Assert.Equal("ConnectionRefused", PodServer.Ask(A.Pod.Network, "10.244.1.1", 22));
        Assert.Equal($"dns sees {A.PodIp}", PodServer.Ask(A.Pod.Network, "10.244.1.1", 53));
    }

    [Theory]
    [InlineData("true")]
    [InlineData("iptables-nft-save | iptables-nft-restore")]
    public async Task The_rules_of_an_earlier_release_are_adopted_and_removed(string reload)
    {
        await A.ShellAsync(
            $"""
            iptables-nft -P INPUT DROP; iptables-nft -P FORWARD DROP
            nft 'insert rule ip filter INPUT iifname "orch0" udp dport 53 counter accept comment "orchestrator"'
            nft 'insert rule ip filter FORWARD ip saddr 10.244.0.0/16 counter accept comment "orchestrator"'
            {reload}
            """
        );

        await StartAsync();
        Assert.Equal("2", await A.ShellAsync("iptables-nft -S FORWARD 2>&1 | grep -c orchestrator"));
        await A.ResetAsync();

        Assert.DoesNotContain("orchestrator", await A.ShellAsync("iptables-nft -S"));
    }

    [Fact]
    public async Task Forwarding_stays_on_for_a_program_that_came_later()
    {
        await StartAsync();
        await A.ShellAsync("iptables-nft -t nat -A POSTROUTING -s 172.17.0.0/16 -j MASQUERADE");

        await A.ResetAsync();

        Assert.Equal("1", await A.ShellAsync("sysctl -n net.ipv4.ip_forward"));
    }

    [Fact]
    public async Task Another_programs_route_is_kept_and_reported()
    {
        await A.ShellAsync("ip route add 10.244.2.0/24 via 192.0.2.7");

        await StartAsync();

        Assert.Contains("via 192.0.2.7", await A.ShellAsync("ip route get 10.244.2.2"));
        Assert.Equal("the route 10.244.2.0/24 dev cable overlaps the pod CIDR of b", A.Network.Conflict);
        Assert.Null(B.Network.Conflict);
    }

    [Theory]
    [InlineData("10.244.7.0/24 table 52", true, "10.42.0.0/16")]
    [InlineData("10.240.0.0/12", true, "10.42.0.0/16")]
    [InlineData("10.0.0.0/8", false, "172.30.0.0/16")]
    [InlineData("0.0.0.0/1", null, null)]
    public async Task A_free_range_is_offered_for_one_in_use(string route, bool? isFatal, string? offered)
    {
        await A.ShellAsync($"ip route add {route} via 192.0.2.2");

        var problem = A.Host.Namespace.Run(() => new RangeConflicts().OfPods(Pods.ToNetwork(), isNewCluster: true));

        Assert.Equal((isFatal, offered), (problem?.IsFatal, problem?.Message.Split(' ', '`')[^2]));
    }
}
