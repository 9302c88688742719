using System.Text.Json.Nodes;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>A cluster whose servers have a prefix of IPv6 addresses, on hosts that have none themselves.</summary>
public sealed class BothFamiliesTests(BothFamiliesTests.DualStack reusable) : IClassFixture<BothFamiliesTests.DualStack>
{
    public sealed class DualStack() : ReusableCluster(["--ipv6-prefix", "fd6a:52c1:90e7::/48"]);

    [Fact]
    public async Task Pods_services_names_routes_and_policies_are_of_both_families()
    {
        var cluster = await reusable.ResetAsync();
        await cluster.ApplyAsync(Given.Site("web", replicas: 3).Replace("kind: Service\nmetadata:\n  name: web\nspec:\n", "kind: Service\nmetadata:\n  name: web\nspec:\n  ipFamilyPolicy: RequireDualStack\n", StringComparison.Ordinal));
        await cluster.ApplyAsync(Given.Site("new", replicas: 1).Replace("kind: Service\nmetadata:\n  name: new\nspec:\n", "kind: Service\nmetadata:\n  name: new\nspec:\n  ipFamilies: [IPv6]\n", StringComparison.Ordinal));
        await cluster.ApplyAsync(Given.Pod("client", "while true; do sleep 1000; done", node: "s1", labels: "{app: client}"));
        await PodView.ReadyAsync(cluster, "web", 3);
        await cluster.HoldsAsync(async () => (await cluster.TryOrchAsync("exec", "client", "--", "busybox", "true")).ExitCode == 0, "the client runs");

        foreach (var node in await cluster.ListAsync("nodes"))
            Assert.Matches("^10\\.244\\.([0-9]+)\\.0/24 fd6a:52c1:90e7:(:|[0-9a-f]+::)/64$", string.Join(' ', Strings(node["spec"]!["podCIDRs"]!)));
        var service = (await cluster.ListAsync("services")).First(each => (string)each["metadata"]!["name"]! == "web")["spec"]!;
        Assert.Equal(["IPv4", "IPv6"], Strings(service["ipFamilies"]!));
        var addresses = Strings(service["clusterIPs"]!);

        // From a pod to pods of every node, and to the service by address and by name, and from a machine.
        foreach (var pod in await cluster.ListAsync("pods", "-l", "app=web"))
        {
            foreach (var address in pod["status"]!["podIPs"]!.AsArray().Select(each => (string)each!["ip"]!))
                await SaysAsync($"http://{Written(address)}:8080/");
        }

        foreach (var address in addresses)
        {
            await SaysAsync($"http://{Written(address)}/");
            await cluster.HoldsAsync(async () => (await cluster.Hosts[1].Namespace.TryAsync("curl", "-g", "-s", "-m", "5", $"http://{Written(address)}/")).Output.StartsWith("Hello", StringComparison.Ordinal), "a machine is answered");
        }

        Assert.Contains(addresses[1], (await cluster.OrchAsync("exec", "client", "--", "busybox", "nslookup", "-type=aaaa", "web.default.svc.cluster.local")).Output, StringComparison.Ordinal);
        await SaysAsync("http://new.default.svc.cluster.local/"); // which has an address of IPv6 alone
        Assert.Contains("fd6a:52c1:90e7:", (await cluster.OrchAsync("exec", "client", "--", "cat", "/etc/hosts")).Output, StringComparison.Ordinal);

        // The ingress goes by the family that the service has.
        foreach (var site in (string[])["web.example", "new.example"])
            await cluster.HoldsAsync(async () => (await cluster.Hosts[2].CurlAsync("-H", $"Host: {site}", "http://" + cluster.Hosts[2].Address)).Output.StartsWith("Hello", StringComparison.Ordinal), $"{site} is answered");

        await cluster.ApplyAsync("""
            apiVersion: networking.k8s.io/v1
            kind: NetworkPolicy
            metadata: {name: web}
            spec:
              podSelector: {matchLabels: {app: web}}
              ingress: [{from: [{podSelector: {matchLabels: {app: friend}}}]}]
            """);
        foreach (var address in addresses)
            await cluster.HoldsAsync(async () => (await cluster.TryOrchAsync("exec", "client", "--", "busybox", "timeout", "3", "wget", "-q", "-O", "-", $"http://{Written(address)}/")).ExitCode != 0, $"{address} is closed");
        await cluster.ApplyAsync(Given.Pod("friend", "while true; do sleep 1000; done", node: "s2", labels: "{app: friend}"));
        foreach (var address in addresses)
            await cluster.HoldsAsync(async () => (await cluster.TryOrchAsync("exec", "friend", "--", "busybox", "timeout", "3", "wget", "-q", "-O", "-", $"http://{Written(address)}/")).ExitCode == 0, $"{address} is open for friends");

        Task SaysAsync(string url) => cluster.HoldsAsync(async () => (await cluster.TryOrchAsync("exec", "client", "--", "wget", "-q", "-O", "-", url)).Output.StartsWith("Hello", StringComparison.Ordinal), $"{url} is answered");
    }

    [Fact]
    public async Task A_service_has_an_IPv6_address_on_the_hosts_link_and_another_host_answers_when_one_dies()
    {
        const string Address = "2001:db8:88::200";
        var cluster = await reusable.ResetAsync();
        await cluster.Lan.Outer.RunAsync("ip", "address", "add", "2001:db8:88::fe/64", "dev", "lan", "nodad");
        foreach (var host in cluster.Hosts) await host.Namespace.RunAsync("ip", "address", "add", $"2001:db8:88::{host.Number}/64", "dev", "eth0", "nodad");
        await cluster.ApplyAsync(Given.Site("far", replicas: 3));
        await cluster.ApplyAsync($$"""
            apiVersion: metallb.io/v1beta1
            kind: IPAddressPool
            metadata: {name: link}
            spec: {addresses: ["{{Address}}-{{Address}}", 10.88.0.200-10.88.0.200]}
            ---
            apiVersion: v1
            kind: Service
            metadata: {name: outside}
            spec:
              type: LoadBalancer
              ipFamilyPolicy: PreferDualStack
              selector: {app: far}
              ports: [{name: web, port: 8888, targetPort: 8080, nodePort: 30088}]
            """);
        await PodView.ReadyAsync(cluster, "far", 3);
        await cluster.HoldsAsync(() => AnswersAsync($"[{Address}]:8888"), "an answer at the address");
        await cluster.HoldsAsync(() => AnswersAsync("10.88.0.200:8888"), "an answer at the other one");
        Assert.Contains($" 10.88.0.200,{Address} ", (await cluster.OrchAsync("get", "svc", "outside")).Lines[1], StringComparison.Ordinal);
        foreach (var host in cluster.Hosts) await cluster.HoldsAsync(() => AnswersAsync($"[2001:db8:88::{host.Number}]:30088"), $"an answer at a port of {host.Name}");

        var first = await AnnouncerAsync() ?? throw new InvalidOperationException("somebody answered");
        await first.KillAsync();
        await cluster.HoldsAsync(async () => await AnnouncerAsync() is { } second && second != first && await AnswersAsync($"[{Address}]:8888"), "another host answers");
        await cluster.HoldsAsync(async () => !(await first.Namespace.TryAsync("ip", "-6", "address", "show", "to", Address)).Output.Contains(Address, StringComparison.Ordinal), "the dead one has it no more");

        async Task<bool> AnswersAsync(string where) => (await Shell.TryAsync(cluster.Lan.Outer.Enter(["curl", "-g", "-s", "-m", "2", $"http://{where}/"]))).Output.StartsWith("Hello from pod far-", StringComparison.Ordinal);

        async Task<LanHost?> AnnouncerAsync()
        {
            var name = (await cluster.ListAsync("svc")).Where(service => (string)service["metadata"]!["name"]! == "outside").Select(service => (string?)service["status"]?["announcedBy"]).FirstOrDefault();
            return cluster.Hosts.FirstOrDefault(host => host.Name == name);
        }
    }

    [Fact]
    public async Task A_cluster_gets_its_prefix_while_it_runs_and_pods_get_addresses_of_it_when_they_are_made_anew()
    {
        await using var cluster = await TestCluster.StartAsync(hosts: 1);
        var host = cluster.Hosts[0];
        var both = Given.Service("web").Replace("spec:\n", "spec:\n  ipFamilyPolicy: RequireDualStack\n", StringComparison.Ordinal);
        await cluster.ApplyAsync(Given.Site("web", replicas: 1));
        var before = (await PodView.ReadyAsync(cluster, "web", 1))[0];
        var address = await ClusterIpsAsync();
        Assert.Contains("spec.ipFamilyPolicy: is RequireDualStack, but this cluster has no IPv6", (await cluster.TryApplyAsync(both)).Error, StringComparison.Ordinal);

        await host.StopAsync();
        cluster.Start(host, "--ipv6-prefix", "fd6a:52c1:90e7::/48");
        await cluster.HoldsAsync(async () => (await cluster.TryApplyAsync(both)).ExitCode == 0, "the service may have both");
        var addresses = await ClusterIpsAsync();
        Assert.Equal([address[0], "fd6a:52c1:90e7:ffff::" + addresses[1].Split("::")[1]], addresses);
        await AnswersAsync(addresses[0]);
        Assert.Equal(before, Assert.Single(await PodView.OfAppAsync(cluster, "web"))); // it runs on, with the address that it has

        await cluster.OrchAsync("rollout", "restart", "deploy/web");
        await cluster.HoldsAsync(async () => (await PodView.ReadyAsync(cluster, "web", 1))[0].Name != before.Name, "the pod is another one");
        await AnswersAsync(addresses[1]);
        await AnswersAsync(addresses[0]);

        async Task<List<string>> ClusterIpsAsync()
        {
            var spec = (await cluster.ListAsync("services")).First(each => (string)each["metadata"]!["name"]! == "web")["spec"]!;
            return spec["clusterIPs"] is { } all ? Strings(all) : [(string)spec["clusterIP"]!];
        }

        Task AnswersAsync(string at) => cluster.HoldsAsync(
            async () => (await host.Namespace.TryAsync("curl", "-g", "-s", "-m", "5", $"http://{Written(at)}/")).Output.StartsWith("Hello", StringComparison.Ordinal), $"{at} is answered");
    }

    static string Written(string address) => address.Contains(':', StringComparison.Ordinal) ? $"[{address}]" : address;

    static List<string> Strings(JsonNode list) => [.. list.AsArray().Select(each => (string)each!)];
}
