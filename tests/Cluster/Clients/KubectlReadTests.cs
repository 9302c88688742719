using Orchestrator.Testing;
using static Orchestrator.Cluster.Clients.TestNamespace;

namespace Orchestrator.Cluster.Clients;

[Collection(OnTheSharedCluster.Name)]
public sealed class KubectlReadTests(SharedCluster shared)
{
    [CondaFact(Kubectl)]
    public async Task Kubectl_discovers_the_server_and_its_user()
    {
        await using var ns = await CreateAsync(shared.Cluster, "discover");

        var version = await ns.TryKubectlAsync("version");
        Assert.Contains("Server Version: v1.34.", version.Output);
        Assert.Empty(version.Error);
        Assert.Matches(@"deployments +deploy +apps/v1 +true +Deployment", await ns.KubectlAsync("api-resources"));
        Assert.Matches(
            @"maxSurge\s+<IntOrString>",
            await ns.KubectlAsync("explain deploy.spec.strategy.rollingUpdate")
        );
        Assert.Equal("yes", await ns.KubectlAsync("auth can-i create deployments"));
        Assert.Matches("Username +admin", await ns.KubectlAsync("auth whoami"));
    }

    [CondaFact(Kubectl)]
    public async Task Get_describe_events_and_top_show_a_running_deployment()
    {
        await using var ns = await CreateAsync(shared.Cluster, "read");
        await ns.ApplyAsync(Given.Site("web", replicas: 1));
        await using var watch = ns.Start(Kubectl, "get pods -w");
        await ns.RolledOutAsync("web");
        var pod = Assert.Single(await ns.PodsAsync("web"));
        await watch.PrintsAsync($@"NAME +READY +STATUS +RESTARTS +AGE\n(.*\n)*{pod} +1/1 +Running +0 ");
        await ns.KubectlAsync("run another --image=hello:1 --labels=app=worker");
        await watch.PrintsAsync("another +1/1 +Running");

        var node = await ns.GetAsync($"pod/{pod}", "{.spec.nodeName}");
        var ip = await ns.GetAsync($"pod/{pod}", "{.status.podIP}");
        Assert.Matches($"{pod} +1/1 +Running .* {ip} +{node}", await ns.KubectlAsync("get pods -o wide"));
        var all = await ns.KubectlAsync("get all");
        Assert.Matches(@"service/web +ClusterIP +[\d.]+ +<none> +80/TCP", all);
        Assert.Matches("deployment.apps/web +1/1 +1 +1 ", all);
        Assert.Matches(@"replicaset.apps/web-\w+ +1 +1 +1 ", all);
        Assert.Equal("pod/another", await ns.KubectlAsync("get pods -o name -l", "app notin (web)"));
        Assert.Equal(
            $"pod/{pod}",
            await ns.KubectlAsync($"get pods -o name --field-selector=status.podIP={ip},spec.nodeName={node}")
        );
        Assert.Matches(
            $"^{pod} .*\nanother ",
            await ns.KubectlAsync("get pods --no-headers --sort-by=.metadata.labels.app")
        );

        await shared.Cluster.HoldsAsync(
            async () => (await ns.KubectlAsync($"events --for pod/{pod}")).Contains("Started"),
            "the pod's events"
        );
        var described = await ns.KubectlAsync($"describe pod {pod}");
        Assert.Matches(@"Controlled By: +ReplicaSet/web-", described);
        Assert.Matches(@"State: +Running", described);
        Assert.Matches($"Normal +Scheduled .* {node}", described);
        Assert.Matches(@"Normal +Started ", described);
        Assert.Matches(
            @"(?s)1 desired \| 1 updated \| 1 total \| 1 available.*NewReplicaSet: +web-.*Normal +ScalingReplicaSet",
            await ns.KubectlAsync("describe deployment web")
        );
        Assert.Matches($"Endpoints: +{ip}:8080", await ns.KubectlAsync("describe service web"));
        Assert.Matches(
            $"(?s)Ready +True.*Kubelet Version: +v1.34.*read +{pod} +10m.*Events:",
            await ns.KubectlAsync($"describe node {node}")
        );

        await shared.Cluster.HoldsAsync(
            async () => (await ns.TryKubectlAsync($"top pod {pod}")).ExitCode == 0,
            "the pod's metrics"
        );
        Assert.Matches($@"{pod} +\d+m +\d+Mi", await ns.KubectlAsync("top pods"));
        Assert.Matches($@"{node} +\d+m +\d+% +\d+Mi +\d+%", await ns.KubectlAsync("top nodes"));
    }
}
