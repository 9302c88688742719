using System.Text.RegularExpressions;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;
using static Orchestrator.Cluster.Clients.TestNamespace;

namespace Orchestrator.Cluster.Clients;

[Collection(OnTheSharedCluster.Name)]
public sealed class KubectlStreamTests(SharedCluster shared)
{
    [CondaFact(Kubectl)]
    public async Task Logs_exec_cp_port_forward_and_proxy_reach_a_pod_through_another_host()
    {
        await using var ns = await CreateAsync(shared.Cluster, "streams");
        await ns.ApplyAsync(
            Given
                .Site("web", replicas: 1)
                .Replace("      containers:", "      nodeSelector: {kubernetes.io/hostname: s2}\n      containers:")
        );
        await ns.RolledOutAsync("web");
        var pod = Assert.Single(await ns.PodsAsync("web"));
        var page = $"Hello from pod {pod}";

        Assert.Equal("serving on port 8080", await ns.KubectlAsync("logs deployment/web"));
        await using var follow = ns.Start(Kubectl, $"logs -f {pod}");
        await follow.PrintsAsync("serving");
        var exec = await ns.PipeAsync(
            "in",
            $"exec -i {pod} -- sh -c",
            "cat; echo err >&2; busybox --install -s /bin; exit 3"
        );
        Assert.Equal((3, "in", "err\ncommand terminated with exit code 3\n"), (exec.ExitCode, exec.Output, exec.Error));

        var bytes = new byte[1 << 20];
        new Random(1).NextBytes(bytes);
        await File.WriteAllBytesAsync(ns.PathOf("sent"), bytes);
        await ns.KubectlAsync($"cp {ns.PathOf("sent")} {pod}:/tmp/copy");
        await ns.KubectlAsync($"cp {pod}:/tmp/copy {ns.PathOf("received")}");
        Assert.Equal(bytes, await File.ReadAllBytesAsync(ns.PathOf("received")));

        await using var forward = ns.Start(Kubectl, "port-forward service/web :80");
        Assert.Equal(page, await FetchAsync(forward, "/"));
        await using var proxy = ns.Start(Kubectl, "proxy --port=0");
        Assert.Equal(page, await FetchAsync(proxy, $"/api/v1/namespaces/{ns.Name}/services/web:80/proxy/"));
        Assert.Equal(page, await ns.KubectlAsync($"get --raw /api/v1/namespaces/{ns.Name}/pods/{pod}:8080/proxy/"));

        await ns.KubectlAsync($"delete pod {pod} {TimeoutFlag}");
        Assert.Equal(0, await follow.EndedAsync(TimeSpan.FromSeconds(60)));
        Assert.Equal("serving on port 8080\nstopping\n", follow.Output);
    }

    [CondaFact(Kubectl)]
    public async Task Run_and_attach_pass_input_and_the_previous_container_keeps_its_log()
    {
        await using var ns = await CreateAsync(shared.Cluster, "attach");
        var run = await ns.PipeAsync(
            "you\n",
            "run once --rm -i --restart=Never --image=hello:1 --command -- sh -c",
            "read name; echo hello $name; exit 4"
        );
        Assert.Contains("hello you\n", run.Output);
        Assert.Equal(4, run.ExitCode);
        await ns.WaitAsync("pod/once", "delete");

        await ns.ApplyAsync(
            Given
                .Pod("reader", "read line; echo got $line", restart: "Always")
                .Replace("      command:", "      stdin: true\n      command:")
        );
        await ns.WaitAsync("pod/reader", "condition=Ready");
        Assert.Equal(["got this"], (await ns.PipeAsync("this\n", "attach -i reader")).Succeeded().Lines);
        await ns.WaitAsync("pod/reader", "jsonpath={.status.containerStatuses[0].restartCount}=1");
        Assert.Equal("got this", await ns.KubectlAsync("logs reader --previous"));
    }

    async Task<string> FetchAsync(RunningProgram listener, string path)
    {
        const string Address = @"127\.0\.0\.1:\d+(?=\s)";
        await listener.PrintsAsync(Address);
        var url = $"http://{Regex.Match(listener.Output, Address).Value}{path}";
        return (await shared.Cluster.Lan.Outer.RunAsync("curl", "-sS", "-m", "30", url)).Output.Trim();
    }
}
