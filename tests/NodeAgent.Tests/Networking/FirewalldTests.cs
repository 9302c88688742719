using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.NodeAgent.Tests.Networking;

/// <summary>The real firewalld with its default zone, in a network namespace and on a D-Bus of its own.</summary>
public sealed class FirewalldTests : IDisposable
{
    static readonly AddressRange Own = AddressRange.Parse("10.244.1.0/24");
    static readonly ClusterNetwork Cluster = new(AddressRange.Parse("10.244.0.0/16"), Own, []);

    readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Pods_pass_it_also_after_a_reload_and_a_reset_leaves_nothing()
    {
        using Host host = new(_directory, "node"),
            peer = new(_directory, "peer");
        await Host.JoinAsync(host, "192.0.2.1/24", peer, "192.0.2.2/24");
        await peer.RunAsync("ip", "address", "add", "10.244.2.5/32", "dev", "cable");
        await peer.RunAsync("ip", "route", "add", $"{Own}", "via", "192.0.2.1", "src", "10.244.2.5");
        string[] onBus = ["env", $"DBUS_SYSTEM_BUS_ADDRESS=unix:path={_directory["bus"]}", "/usr/bin/python3"];
        string[] command = [.. onBus, "/usr/bin/firewall-cmd"];
        await using var bus = RunningProgram.Start(
            "dbus-daemon",
            "--session",
            $"--address=unix:path={_directory["bus"]}"
        );
        await Eventually.HoldsAsync(() => File.Exists(_directory["bus"]), "D-Bus to start");
        Directory.CreateDirectory(_directory["etc"]);
        await File.WriteAllTextAsync(_directory["etc/firewalld.conf"], "IPv6_rpfilter=no\nCleanupModulesOnExit=no\n");
        await using var firewalld = RunningProgram.Start([
            "nice", // its client gives a reload 25 s, which the other tests can take from it
            "-n-10",
            "nsenter",
            $"--net={host.Path}",
            .. onBus,
            "/usr/sbin/firewalld",
            "--nofork",
            "--nopid",
            "--log-target=console",
            $"--system-config={_directory["etc"]}",
        ]);
        await Eventually.HoldsAsync(
            async () => (await Shell.TryAsync([.. command, "--state"])).ExitCode == 0,
            "firewalld to start",
            () => firewalld.Output
        );
        var network = Network(command);
        var cluster = Cluster with
        {
            Peers = [new("peer", System.Net.IPAddress.Parse("192.0.2.2"), AddressRange.Parse("10.244.2.0/24"))],
        };
        PodNamespaces pod = new(_directory["pod"]);
        pod.Make("pod", hostNetwork: false);
        try
        {
            Assert.Contains(
                "firewalld may block",
                Assert.Single(await Network("false").ConfigureAsync(cluster, default))
            );
            var address = network.Attach("pod", pod, Own).Ipv4.ToString();
            using PodServer dns = new("node", host.Path, 53),
                web = new("pod", pod.Network, 8080);
            Assert.Equal("HostUnreachable", PodServer.Ask(pod.Network, $"{Own.At(1)}", 53));

            Assert.Empty(await network.ConfigureAsync(cluster, default));
            AssertReachable();
            await Given.RunAsync([.. command, "--reload"]);
            await network.ConfigureAsync(cluster, default, force: false);
            AssertReachable();

            await peer.RunAsync("ip", "route", "replace", $"{Own}", "via", "192.0.2.1");
            Assert.Equal("pod sees 192.0.2.2", PodServer.Ask(peer.Path, address, 8080)); // as another node's ingress

            await network.CleanUpAsync(default);
            Assert.Equal("", await Given.RunAsync([.. command, "--zone=trusted", "--list-sources"]));
            Assert.Equal("", await Given.RunAsync([.. command, "--list-interfaces"]));

            void AssertReachable()
            {
                Assert.Equal($"node sees {address}", PodServer.Ask(pod.Network, $"{Own.At(1)}", 53));
                Assert.Equal("pod sees 10.244.2.5", PodServer.Ask(peer.Path, address, 8080));
            }
        }
        finally
        {
            pod.Remove();
        }

        NodeNetwork Network(params string[] firewallCmd) =>
            new(host.Namespace, new AddressPool(_directory["addresses"]), "orch0") { Firewalld = new(firewallCmd) };
    }
}
