using System.Net;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.Cluster.Clients.TestNamespace;

namespace Orchestrator.Cluster.Clients;

[Collection(OnTheSharedCluster.Name)]
public sealed class KubectlRolloutTests(SharedCluster shared)
{
    TestCluster Cluster => shared.Cluster;

    [CondaFact(Kubectl)]
    public async Task Apply_undo_and_restart_behind_an_ingress_lose_no_request()
    {
        await using var ns = await CreateAsync(Cluster, "rollout");
        await ns.ApplyAsync(Given.Site("rolled", replicas: 2));
        await ns.RolledOutAsync("rolled");
        var ingress = Cluster.Hosts[1];
        await Cluster.HoldsAsync(
            async () => await Cluster.StatusOfPageAsync(ingress, "rolled.example") == "200",
            "the page"
        );
        using var done = new CancellationTokenSource();
        var requests = RequestUntilAsync(ingress, "http://rolled.example/", done.Token);
        HashSet<string> pods = [.. await ns.PodsAsync("rolled")];
        try
        {
            await ns.ApplyAsync(Given.Site("rolled", replicas: 2, version: "2"));
            await AssertReplacedAsync(version: "2");
            await ns.KubectlAsync("annotate deployment rolled kubernetes.io/change-cause=second");
            Assert.Equal("deployment.apps/rolled rolled back", await ns.KubectlAsync("rollout undo deployment/rolled"));
            await AssertReplacedAsync(version: "1");
            Assert.Equal(
                "deployment.apps/rolled restarted",
                await ns.KubectlAsync("rollout restart deployment/rolled")
            );
            await AssertReplacedAsync(version: "1");
        }
        finally
        {
            await done.CancelAsync();
        }

        Assert.True((await requests).Count > 2, "replacements served requests too");
        Assert.Matches(
            @"CHANGE-CAUSE\n2 +second\n3 +<none>\n4 +<none>$",
            await ns.KubectlAsync("rollout history deployment/rolled")
        );

        async Task AssertReplacedAsync(string version)
        {
            Assert.EndsWith("successfully rolled out", await ns.RolledOutAsync("rolled"));
            var current = await ns.PodsAsync("rolled");
            Assert.Equal([true, true], current.Select(pods.Add).ToList());
            Assert.Equal(version, await ns.KubectlAsync($"exec {current[0]} -- sh -c", "echo $VERSION"));
        }
    }

    [CondaFact(Kubectl)]
    public async Task Orch_explains_plans_and_rolls_back_what_kubectl_created()
    {
        await using var ns = await CreateAsync(Cluster, "mixed");
        await ns.ApplyAsync(Given.Site("mixed", replicas: 1));
        await ns.RolledOutAsync("mixed");
        var before = Assert.Single(await ns.PodsAsync("mixed"));
        var revision = (await Cluster.ListAsync("deployments", "-n", ns.Name)).Single().At("metadata.resourceVersion");

        var plan = await OrchAsync("plan", "-f", await ns.WriteAsync("more.yaml", Given.Site("mixed", replicas: 2)));
        Assert.Contains("spec.replicas: 1 -> 2", plan);
        Assert.Single(plan.Split('\n'), line => line.StartsWith("+ pod mixed/mixed-", StringComparison.Ordinal));
        Assert.DoesNotContain("- pod", plan);

        await ns.KubectlAsync("set resources deployment/mixed --requests=cpu=4000");
        var waiting = await Cluster.GetAsync(
            async () => (await ns.PodsAsync("mixed")).FirstOrDefault(pod => pod != before),
            "the new pod"
        );
        Assert.Contains("lower the cpu request to ", await OrchAsync("why", $"pod/{waiting}"));
        Assert.Matches("admin.*cpu", await OrchAsync("history", "deployment/mixed"));

        Assert.StartsWith(
            "deployment/mixed configured",
            await OrchAsync("rollback", "deployment/mixed", "--to", $"{revision}")
        );
        await ns.RolledOutAsync("mixed");
        Assert.Equal([before], await ns.PodsAsync("mixed"));
        Assert.Empty((await ns.PipeAsync(Given.Site("mixed", replicas: 1), "diff -f -")).Succeeded().Output);

        async Task<string> OrchAsync(params string[] arguments) =>
            (await Cluster.OrchAsync([.. arguments, "-n", ns.Name])).Output;
    }

    [CondaFact(Kubectl)]
    public async Task Drain_waits_for_a_disruption_budget_and_pods_avoid_cordoned_and_tainted_nodes()
    {
        await using var ns = await CreateAsync(Cluster, "drain");
        await ns.ApplyAsync(Given.Site("guarded", replicas: 1));
        await ns.KubectlAsync("create poddisruptionbudget guarded --selector=app=guarded --min-available=1");
        await ns.RolledOutAsync("guarded");
        var drained = await ns.GetAsync("pods", "{.items[0].spec.nodeName}");
        var others = Cluster.Hosts.Select(host => host.Name).Where(name => name != drained).ToList();
        var (tainted, free) = (others[0], others[1]);
        await ns.KubectlAsync($"taint node {tainted} example.com/busy=yes:NoSchedule");
        try
        {
            Assert.Equal($"node/{drained} cordoned", await ns.KubectlAsync($"cordon {drained}"));
            Assert.Contains("Ready,SchedulingDisabled", await ns.KubectlAsync($"get node {drained}"));
            await using var drain = ns.Start(Kubectl, $"drain {drained} --pod-selector=app=guarded {TimeoutFlag}");
            await drain.PrintsAsync("disruption budget");

            await ns.KubectlAsync("scale deployment guarded --replicas=2");
            Assert.Equal(0, await drain.EndedAsync(TimeSpan.FromSeconds(120)));
            Assert.Contains($"node/{drained} drained", drain.Output);
            await ns.RolledOutAsync("guarded");
            Assert.Equal($"{free} {free}", await ns.GetAsync("pods", "{.items[*].spec.nodeName}"));
        }
        finally
        {
            await ns.KubectlAsync($"uncordon {drained}");
            await ns.KubectlAsync($"taint node {tainted} example.com/busy-");
        }

        Assert.Empty(await ns.GetAsync("nodes", "{.items[*].spec.taints}{.items[*].spec.unschedulable}"));
    }

    /// <returns>The different pages. Any failed request throws.</returns>
    async Task<HashSet<string>> RequestUntilAsync(LanHost ingress, string url, CancellationToken done)
    {
        using var client = new HttpClient(Cluster.Lan.Outer.Handler(IPAddress.Parse(ingress.Address)));
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        HashSet<string> pages = [];
        while (!done.IsCancellationRequested && await pace.WaitForNextTickAsync(CancellationToken.None))
            pages.Add(await client.GetStringAsync(url, CancellationToken.None));
        return pages;
    }
}
