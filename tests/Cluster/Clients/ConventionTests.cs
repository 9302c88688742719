using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Clients;

/// <summary>What charts assume of every distribution.</summary>
[Collection(OnTheSharedCluster.Name)]
public sealed class ConventionTests(SharedCluster shared)
{
    [CondaFact(TestNamespace.Kubectl)]
    public async Task A_pod_that_may_use_only_the_usual_API_port_reaches_the_API_and_kube_dns()
    {
        var (cluster, host) = (shared.Cluster, shared.Cluster.Hosts[0]);
        await using var ns = await TestNamespace.CreateAsync(cluster, "conventions");
        await ns.ApplyAsync(
            "apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: {name: api}\nspec: {podSelector: {}, egress: [{ports: [{port: 6443}]}]}"
        );
        await ns.ApplyAsync(Given.Pod("client", "echo up; exec sleep 3600", host.Name));
        await ns.WaitAsync("pod/client", "condition=Ready");
        var process = host.FirstProcesses(await ns.GetAsync("pod/client", "{.metadata.uid}"))[0].Process;
        var otherServer = cluster.Hosts[1].Address;

        await PrintsAsync("ok", $"curl -sk -m 10 --noproxy * https://{otherServer}:6440/livez");
        await PrintsAsync("10.96.0.10", "dig +short @10.96.0.10 kube-dns.kube-system.svc.cluster.local");
        await PrintsAsync("10.96.0.1", "dig +short +tcp @10.96.0.10 kubernetes.default.svc.cluster.local");
        Assert.Equal(28, (await InPodAsync($"curl -s -m 1 --noproxy * http://{otherServer}")).ExitCode); // timed out
        Assert.Matches(@"\.\d{9}Z up$", await ns.KubectlAsync("logs client --timestamps"));

        Task<ShellResult> InPodAsync(string command) =>
            Shell.TryAsync(["nsenter", $"--net=/proc/{process}/ns/net", .. command.Split(' ')]);

        Task PrintsAsync(string expected, string command) =>
            cluster.HoldsAsync(async () => (await InPodAsync(command)).Output.Trim() == expected, command);
    }
}
