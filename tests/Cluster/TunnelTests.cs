using System.Net;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>Hosts of one link whose pods shall reach each other by the tunnel all the same, in a range of their cluster's own.</summary>
public sealed class TunnelTests
{
    [Fact]
    public async Task Pods_of_hosts_on_one_link_are_reached_by_the_tunnel_when_that_is_asked_for()
    {
        await using var cluster = await TestCluster.StartAsync(hosts: 2, ["--vxlan-mode", "always", "--cluster-cidr", "172.21.64.0/20"]);
        await cluster.ApplyAsync(Given.Site("tunnelled", replicas: 2));
        var pods = await PodView.ReadyAsync(cluster, "tunnelled", 2);
        Assert.All(pods, pod => Assert.True(IPNetwork.Parse("172.21.64.0/20").Contains(IPAddress.Parse(pod.Ip!)), pod.Ip)); // it is ready
        foreach (var host in cluster.Hosts)
        {
            var pod = pods.Single(each => each.Node != host.Name);
            Assert.Contains(" dev orch0x ", (await host.Namespace.TryAsync("ip", "route", "get", pod.Ip!)).Output, StringComparison.Ordinal); // it is ready
            Assert.Equal($"Hello from pod {pod.Name}", (await host.CurlAsync($"http://{pod.Ip}:8080/")).Succeeded().Output.Trim());
        }
    }
}
