using Orchestrator.Cluster.Clients;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

public sealed class NodeResourceTests
{
    [CondaFact(TestNamespace.Kubectl)]
    public async Task A_patched_resource_outlasts_restarts_and_a_failed_loop_and_a_lost_plugin_show_in_status()
    {
        await using var cluster = await TestCluster.StartApartAsync();
        var node = cluster.Hosts[1];
        var kubelet = Path.Combine(cluster.Lan.Directory, "kubelet");
        const string Patch = """{"status":{"capacity":{"example.com/licence":"1"}}}""";
        (await cluster.KubectlAsync("patch", "node", node.Name, "--subresource=status", "-p", Patch)).Succeeded();

        await RestartWithCheckpointAsync("damaged");
        await StatusShowsAsync("restarting failed loops (device plugin: ");
        await HealthShowsAsync("devices.json is unreadable");

        await RestartWithCheckpointAsync("""{"version":1,"devices":{"nvidia.com/gpu":["a","b"]},"grants":[]}""");
        await StatusShowsAsync("unhealthy devices: 2 of 2 nvidia.com/gpu");
        await HealthShowsAsync("ok200");
        var stored = (await cluster.ListAsync("nodes")).Single().ToJsonString();
        Assert.Contains("nvidia.com/gpu=0,1", stored, StringComparison.Ordinal);
        Assert.DoesNotContain("AgentLoopFailed", stored, StringComparison.Ordinal);

        // Go's plugins send the socket's path as the authority. The message is an empty registration.
        var (socket, message) = ($"{kubelet}/device-plugins/kubelet.sock", $"{kubelet}/message");
        await File.WriteAllBytesAsync(message, new byte[5]);
        string[] register =
        [
            .. $"--http2-prior-knowledge --unix-socket {socket} --data-binary @{message} -H Host:{socket}".Split(' '),
            .. "-H content-type:application/grpc http://localhost/v1beta1.Registration/Register".Split(' '),
        ];
        await cluster.HoldsAsync(
            async () =>
            {
                await node.CurlAsync(register);
                return node.LogText().Contains("a device plugin was rejected: the endpoint");
            },
            "a call with Go's authority"
        );

        await cluster.ApplyAsync(
            Given.Pod("licensed", "true").Replace("resources:", "resources:\n        limits: {example.com/licence: 1}")
        );
        await cluster.HoldsAsync(
            async () => (await PodView.FindAsync(cluster, "licensed"))?.Phase == "Succeeded",
            "the pod"
        );

        async Task RestartWithCheckpointAsync(string content)
        {
            await node.StopAsync();
            await File.WriteAllTextAsync(Path.Combine(node.DataDirectory, "agent", "devices.json"), content);
            node.Start(
                "agent",
                "--name",
                node.Name,
                "--advertise",
                node.Address,
                "--join",
                cluster.Hosts[0].Address,
                "--kubelet-dir",
                kubelet
            );
        }

        Task StatusShowsAsync(string text) =>
            cluster.HoldsAsync(async () => (await cluster.TryOrchAsync("status")).Output.Contains(text), text);

        Task HealthShowsAsync(string text) =>
            cluster.HoldsAsync(
                async () =>
                    (await node.CurlAsync("-w", "%{http_code}", "http://127.0.0.1:6443/healthz")).Output.Contains(text),
                text
            );
    }
}
