using System.Net;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;
using Xunit.Abstractions;

namespace Orchestrator.Cluster.Ssh;

/// <summary><c>orch cluster up</c>, <c>upgrade</c> and <c>reboot</c> through real ssh, sshd, sudo and dpkg.</summary>
public sealed class LifecycleTests(ITestOutputHelper output)
{
    const string Versions = "dpkg-query -W -f '${Version}' orchd";

    Lan _lan = null!;
    SshMachines _machines = null!;

    [CondaFact("kubectl")]
    public async Task Three_bare_hosts_become_a_cluster_that_is_upgraded_and_rebooted_under_load()
    {
        await using var lan = _lan = await Lan.MakeAsync(3);
        await using SshMachines machines = new(lan);
        _machines = machines;
        await machines.BootAsync();
        var first = await machines.PackagesAsync("1.9");
        await RejectBadLoginsAsync();
        await UpAsync(first);
        await DeployAsync();

        var containers = lan.Hosts.SelectMany(host => host.FirstProcesses()).ToList();
        Assert.Equal(4, containers.Count);
        await UnderLoadAsync(UpgradeAsync(first), lan.Hosts);
        Assert.Equal(containers, lan.Hosts.SelectMany(host => host.FirstProcesses()));
        await UnderLoadAsync(RebootAsync(), [lan.Hosts[2]]);
    }

    async Task RejectBadLoginsAsync()
    {
        await File.WriteAllTextAsync(
            _machines.PathOf("cluster.yaml"),
            "name: test\nhosts:\n- {ssh: stranger, roles: server}\n- {ssh: visitor@s2, roles: agent}"
        );
        var errors = await RunAsync(1, "up", "--yes");
        Assert.Matches("cluster.yaml:3:3: stranger: Host key verification failed", errors);
        Assert.Matches("(?s)cluster.yaml:4:3: visitor@s2: .*passwordless sudo", errors);
    }

    async Task UpAsync(string packages)
    {
        await WriteFileAsync(_lan.Hosts, "restart-grac: 90");
        Assert.Matches("s1 +root@s1 +create the cluster", await RunAsync(0, "up", "--packages", packages, "--dry-run"));
        Assert.Matches("add --yes", await RunAsync(1, "up", "--packages", packages));
        await _machines.OnEachAsync("test ! -e /etc/orchd");
        Assert.Matches(
            "cluster.yaml:2: unknown setting restart-grac",
            await RunAsync(1, "up", "--packages", packages, "--yes")
        );

        // Killed while the first server starts, and resumed with another host on top.
        await WriteFileAsync(_lan.Hosts);
        await _machines.OnAsync(_lan.Hosts[2], "echo 'label: [rack=b] # mine' >/etc/orchd/config.yaml");
        await using (var interrupted = RunningProgram.Start(_machines.ClusterCommand("up", "--yes")))
            await Eventually.HoldsAsync(
                () => _lan.Hosts[0].LogText().Length > 0 && Directory.Exists($"{_lan.Hosts[0].DataDirectory}/pki"),
                "s1 to start",
                () => interrupted.Output
            );
        await WriteFileAsync(_lan.Hosts.Reverse());
        Assert.DoesNotMatch("s[23]: create", await RunAsync(0, "up", "--packages", packages, "--yes"));
        Assert.Matches("of 3 servers", await _machines.OrchAsync("cluster", "status"));
        var nodes = await _lan.Outer.RunAsync(
            CondaPrograms.PathOf("kubectl"),
            "--kubeconfig",
            _machines.PathOf("kubeconfig"),
            "--cache-dir",
            _machines.PathOf("cache"),
            "get",
            "nodes",
            "-l",
            "rack=b",
            "-o",
            "name"
        );
        Assert.Equal(["node/s3"], nodes.Lines);
        Assert.Equal("600", await _machines.OnAsync(_lan.Hosts[1], "stat -c %a /etc/orchd/token"));

        // As if s1 had been set up by hand, and with a firewall that admits only SSH.
        await _machines.OnAsync(_lan.Hosts[0], "sed -i '/^#/d; /^join/d' /etc/orchd/config.yaml");
        File.Delete(_machines.PathOf("orch.json"));
        await _lan.Outer.RunAsync("ip", "rule", "add", "dport", "6440", "prohibit");
        const string State = "cat /run/orchd-server.service.pid; stat -c '%n %y' /etc/orchd/* /var/lib/dpkg/status";
        var before = await _machines.OnEachAsync(State);
        Assert.DoesNotMatch("install|restart|join", await RunAsync(0, "up", "--packages", packages, "--yes"));
        Assert.Equal(before, await _machines.OnEachAsync(State));
        await _lan.Outer.RunAsync("ip", "rule", "delete", "dport", "6440", "prohibit");
    }

    async Task DeployAsync()
    {
        var image = await TestImage.Hello.ArchiveAsync();
        await Eventually.HoldsAsync(
            async () => (await Shell.TryAsync(_machines.OrchCommand("image", "import", image))).ExitCode == 0,
            "the image",
            _lan.LogTails
        );
        var keeper = (await File.ReadAllTextAsync(RepoRoot.Below("deploy", "qemu", "keeper.yaml"))).Replace(
            "vm2",
            "s2",
            StringComparison.Ordinal
        );

        // A probe that times out on a busy machine would take the site down without our doing.
        var site = Given
            .Site("shop", replicas: 3)
            .Replace(
                "periodSeconds: 1",
                "periodSeconds: 1\n            failureThreshold: 30",
                StringComparison.Ordinal
            );
        (await Shell.TryAsync($"{site}\n---\n{keeper}", _machines.OrchCommand("apply", "-f", "-"))).Succeeded();
        await _machines.OrchAsync("rollout", "status", "deployment/shop");
        await _machines.OrchAsync("rollout", "status", "statefulset/keeper");
        foreach (var host in _lan.Hosts)
            await Eventually.HoldsAsync(
                async () =>
                    (await host.CurlAsync("-f", "-H", "Host: shop.example", $"http://{host.Address}/")).ExitCode == 0,
                "the site"
            );
    }

    async Task UpgradeAsync(string first)
    {
        var broken = await _machines.PackagesAsync("1.10~rc1", "echo 'this build is broken'; exit 1");
        var failure = await RunAsync(1, "upgrade", "--packages", broken, "--yes");
        Assert.Matches(
            "(?s)stopped at s.*this build is broken.*To go on.*To go back, while s. still has 1.9: orch cluster upgrade .* --rollback",
            failure
        );
        Assert.Equal(["1.10~rc1", "1.9", "1.9"], (await _machines.OnEachAsync(Versions)).Order(StringComparer.Ordinal));
        Assert.Equal(
            [".backup", ".key"],
            Directory.GetFiles(_machines.PathOf("backups")).Select(Path.GetExtension).Order()
        );
        await RunAsync(0, "upgrade", "--packages", first, "--rollback", "--yes");
        Assert.Equal(["1.9", "1.9", "1.9"], await _machines.OnEachAsync(Versions));

        await RunAsync(0, "upgrade", "--packages", await _machines.PackagesAsync("1.10"), "--yes");
        Assert.Equal(["1.10", "1.10", "1.10"], await _machines.OnEachAsync(Versions));
    }

    async Task RebootAsync()
    {
        await _machines.OrchAsync("cordon", "s2");
        var before = await _machines.OnEachAsync("cat /run/boot_id");
        Assert.Matches(
            @"down while s2 reboots \(local volume\): default/keeper-0",
            await RunAsync(0, "reboot", "--host", "s1", "--host", "s2", "--yes")
        );
        Assert.Equal(
            [false, false, true],
            before.Zip(await _machines.OnEachAsync("cat /run/boot_id"), (old, now) => old == now)
        );
        var nodes = await _machines.OrchAsync("get", "nodes");
        Assert.Equal(
            ["s2"],
            nodes
                .Split('\n')
                .Where(line => line.Contains("SchedulingDisabled", StringComparison.Ordinal))
                .Select(line => line[..2])
        );
        Assert.Empty(_lan.Hosts[1].FirstProcesses().Skip(1));
        await Eventually.HoldsAsync(
            async () =>
                (
                    await Shell.TryAsync(
                        _machines.OrchCommand("exec", "keeper-0", "--", "/bin/busybox", "cat", "/data/log")
                    )
                ).Output == "start\nstop\nstart\n",
            "the volume to show one clean stop"
        );
    }

    Task UnderLoadAsync(Task work, IEnumerable<LanHost> ingresses) =>
        Task.WhenAll([
            work,
            .. ingresses.Select(async host =>
            {
                using var client = new HttpClient(_lan.Outer.Handler(IPAddress.Parse(host.Address)));
                using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
                while (await pace.WaitForNextTickAsync() && !work.IsCompleted)
                    Assert.NotEmpty(await client.GetStringAsync("http://shop.example/"));
            }),
        ]);

    Task WriteFileAsync(IEnumerable<LanHost> hosts, string option = "restart-grace: 90") =>
        File.WriteAllLinesAsync(
            _machines.PathOf("cluster.yaml"),
            [
                "name: test",
                $"options: {{pod-log-dir: none, {option}}}",
                "hosts:",
                .. hosts.Select(host =>
                    $"- {{ssh: {(host.Number == 1 ? "root" : "deployer")}@{host.Name}, roles: [server, agent, ingress], options: {{data-dir: {host.DataDirectory}, cgroup-root: {host.CgroupRoot}}}}}"
                ),
            ]
        );

    async Task<string> RunAsync(int exitCode, params string[] arguments)
    {
        var printed = await _machines.ClusterAsync(exitCode, arguments);
        output.WriteLine($"{DateTime.UtcNow:T} orch cluster {string.Join(' ', arguments)}\n{printed}");
        Assert.DoesNotMatch(@"orch1\.[0-9a-f]|PRIVATE KEY", printed);
        return printed;
    }
}
