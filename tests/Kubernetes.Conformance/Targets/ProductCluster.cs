using System.Net;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Kubernetes.Conformance.Targets;

/// <summary>Two nodes of this tree's programs. Only one is a server, so a busy machine causes no election.</summary>
static class ProductCluster
{
    public static async Task StartAsync(Target target)
    {
        var images = await target.BuildImagesAsync();
        var lan = await Lan.MakeAsync(hosts: 2);
        target.OnStop(lan.DisposeAsync);
        (target.Network, target.CallbackAddress) = (lan.Outer, IPAddress.Parse(Lan.OuterAddress));

        var (joined, server, agent) = (new Joined(lan), lan.Hosts[0], lan.Hosts[1]);
        server.Start([
            "server",
            "--agent",
            "--name",
            server.Name,
            "--advertise",
            server.Address,
            .. await RuntimeOfAsync(server),
        ]);
        await joined.FollowAsync(server);
        var token = await OrchAsync("token", "create", "--role", "agent", "-q");
        agent.Start([
            "agent",
            "--name",
            agent.Name,
            "--advertise",
            agent.Address,
            "--join",
            server.Address,
            "--token",
            token.Trim(),
            .. await RuntimeOfAsync(agent),
        ]);
        await RetryAsync(async () => Assert.Equal(2, (await OrchAsync("get", "nodes")).Split(" Ready ").Length - 1));
        if (agent.Containerd is not null)
            Assert.Equal(2, (await OrchAsync("get", "nodes", "-o", "json")).Split("containerd://").Length - 1);
        foreach (var archive in images)
            await OrchAsync("image", "import", archive);

        var kubeconfig = Path.Combine(target.Directory, "kubeconfig");
        await File.WriteAllTextAsync(kubeconfig, await OrchAsync("kubeconfig"));
        target.Connect(kubeconfig);

        Task<string> OrchAsync(params string[] arguments) =>
            RetryAsync(async () =>
            {
                var result = await Shell.TryAsync(joined.OrchCommand([server], arguments));
                Assert.True(result.ExitCode == 0, $"{result.Command}: {result.Error}\n{lan.LogTails()}");
                return result.Output;
            });
    }

    static async Task<string[]> RuntimeOfAsync(LanHost host) =>
        Environment.GetEnvironmentVariable("ORCH_CONFORMANCE_CONTAINERD") == "1"
            ? await host.StartContainerdAsync()
            : [];
}
