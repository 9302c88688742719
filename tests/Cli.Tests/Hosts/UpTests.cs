namespace Orchestrator.Cli.Tests.Hosts;

public sealed class UpTests
{
    [Fact]
    public async Task No_second_cluster_is_created_when_servers_are_unreachable_or_wiped()
    {
        var work = await Workstation.WithClusterAsync();
        var config = work.Hosts["s1"].Facts.Config;
        work.Hosts["s1"].IsUnreachable = true;
        await work.RejectsAsync("cluster.yaml:3:3: s1: No route to host", () => work.UpAsync());
        work.Hosts.Machines.Remove("s1");
        await work.RejectsAsync("its data is gone.*orch cluster remove s1", () => work.UpAsync());
        work.Names = ["s1", "a4"];
        await work.RejectsAsync("a4: belongs to a cluster, but no listed server does", () => work.UpAsync());
        work.Names = ["s1"];
        await work.RejectsAsync("the context test names a cluster", () => work.UpAsync());
        work.Hosts.Context = null;
        work.Edit("s1", facts => facts with { Config = config });
        await work.RejectsAsync("s1: is configured to join a cluster", () => work.UpAsync());

        work.Names = ["s1", "s2", "s3"];
        work.Hosts.Roles.Remove("s1");
        await work.UpAsync();
        Assert.Equal(["ca1"], work.Hosts["s1"].Facts.Identity?.Roots);
        Assert.Equal(["s1"], work.Did("write"));
    }

    [Theory]
    [InlineData("s1", "server", "other", "", "s1: belongs to another cluster")]
    [InlineData("s1", "server", "ca1", "r1-", "belongs to another cluster")]
    [InlineData("s1", "agent", "ca1", "", "s1: is set up as agent")]
    [InlineData("s2", "server", "ca1", "", "has the same name as s1")]
    public async Task A_host_with_another_identity_stops_every_command(
        string name,
        string role,
        string root,
        string incarnation,
        string error
    )
    {
        var work = await Workstation.WithClusterAsync();
        work.Edit("s1", facts => facts with { Identity = new(name, role, [root], incarnation) });
        await work.RejectsAsync(error, () => work.UpAsync());
        await work.RejectsAsync(error, () => work.UpgradeAsync("2"));
        await work.RejectsAsync(error, () => work.RebootAsync());
    }

    [Fact]
    public async Task A_hand_written_configuration_keeps_every_line()
    {
        const string Own = "# ours\r\nagent: True\nlabel: {rack: b}\nnode-lease: 5";
        var work = await Workstation.WithClusterAsync();
        work.Edit("s1", facts => facts with { Config = new(Own) });
        await work.UpAsync();
        Assert.Empty(work.Hosts.Effects);

        work.More = "options: {node-lease: 6}";
        await work.RejectsAsync("s1: /etc/orchd/config.yaml:4 sets node-lease differently", () => work.UpAsync());
        work.More = "vip: 10.0.0.100\noptions: {label: [rack=b], tls-san: ['*.a', \"it's: #1\"]}";
        await work.UpAsync();
        var config = work.Hosts["s1"].Running!.Config;
        Assert.StartsWith(Own + "\n# BEGIN", config.Text, StringComparison.Ordinal);
        Assert.Equal(
            ["tls-san=*.a,it's: #1", "vip=10.0.0.100"],
            config.Managed.Select(each => $"{each.Key}={each.Value.Text}")
        );
        Assert.Null(work.Hosts["a4"].Facts.Config["vip"]);
        work.More = "";
        await work.UpAsync();
        Assert.Equal(Own + "\n", work.Hosts["s1"].Facts.Config.Text);
    }

    [Theory]
    [InlineData("options: {data-dir: /srv}", "1", "data-dir is /var/lib/orchd, and can't change")]
    [InlineData("- {ssh: a5, roles: agent}", "2", "would get version 2, but a server has 1")]
    [InlineData("- {ssh: a5, roles: agent, address: 10.0.0.9}", "1", "can't advertise 10.0.0.9")]
    [InlineData("- {ssh: a6, roles: agent}", "1", "no orun, orch, orchd for its architecture, arm64")]
    public async Task A_change_that_cannot_work_is_rejected(string more, string version, string error)
    {
        var work = await Workstation.WithClusterAsync();
        work.Edit("a6", facts => facts with { Architecture = "arm64" });
        work.More = more;
        await work.RejectsAsync(error, () => work.UpAsync(version));
    }

    [Theory]
    [InlineData("address: 10.0.0.5", "", null, null)]
    [InlineData("address: 203.0.113.5", "", "wireguard", "10.0.0.5")]
    [InlineData("address: 203.0.113.5", "options: {pod-encryption: none}", "none", "10.0.0.5")]
    [InlineData("options: {behind-nat: true}", "", "wireguard", null)]
    public async Task A_host_on_the_internet_turns_encryption_on_for_good(
        string host,
        string options,
        string? mode,
        string? bind
    )
    {
        var work = await Workstation.WithClusterAsync();
        work.More = $"- {{ssh: a5, roles: agent, {host}}}\n{options}";

        await work.UpAsync();

        Assert.All(["s1", "s2", "s3", "a5"], name =>
            Assert.Equal(mode, work.Hosts[name].Running!.Config["pod-encryption"]?.Text)
        );
        Assert.Equal(bind, work.Hosts["a5"].Running!.Config["bind-address"]?.Text);
        work.Hosts.Effects.Clear();
        await work.UpAsync();
        work.More = options;
        await work.UpAsync();
        Assert.Empty(work.Hosts.Effects);
    }

    [Fact]
    public async Task A_stopped_cluster_is_started_before_hosts_are_added_but_a_removed_host_is_not()
    {
        var work = await Workstation.WithClusterAsync();
        Array.ForEach(work.Names, Stop);
        work.Names = ["s5", .. work.Names];
        await work.UpAsync();
        Assert.Equal(["s1", "s2", "s3", "a4", "s5"], work.Did("start"));
        Stop("s2");
        work.Hosts.Roles.Remove("s2");
        await work.RejectsAsync("s2: was removed from the cluster", () => work.UpAsync());

        void Stop(string name) =>
            work.Edit(name, facts =>
                facts with
                {
                    IsActive = false,
                    IsEnabled = false,
                    Units = [],
                    HealthFailure = "refused",
                }
            );
    }
}
