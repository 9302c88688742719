using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Bench;

/// <summary>Real Kubernetes on one host, by Peer/run.sh. Its PID namespace ends all of its processes at once.</summary>
sealed class PeerCluster(Lan lan, RunningProgram program) : IAsyncDisposable
{
    public Lan Lan => lan;

    LanHost Host => lan.Hosts[0];

    public static async Task<PeerCluster> StartAsync(string runtime)
    {
        var image = await TestImage.Hello.ArchiveAsync();
        var lan = await Lan.MakeAsync(hosts: 1);
        var host = lan.Hosts[0];
        var command = host.Namespace.Enter(
            "unshare",
            "--mount",
            "--pid",
            "--mount-proc",
            "--kill-child",
            RepoRoot.Below("bench", "Kubernetes", "Peer", "run.sh"),
            host.DataDirectory,
            host.Address,
            host.CgroupRoot,
            runtime,
            image
        );
        return new PeerCluster(lan, RunningProgram.Start(command));
    }

    /// <summary>Waits until the node is ready and kube-proxy has written its rules.</summary>
    public async Task<string> KubeconfigAsync()
    {
        var kubeconfig = Path.Combine(Host.DataDirectory, "kubeconfig");
        string[] nodes =
        [
            CondaPrograms.PathOf("kubectl"),
            $"--kubeconfig={kubeconfig}",
            $"--cache-dir={lan.Directory}/cache",
            "get",
            "nodes",
        ];
        await Eventually.SparinglyAsync(
            async () =>
                File.Exists(kubeconfig)
                && (await lan.Outer.TryAsync(nodes)).Output.Contains(" Ready ", StringComparison.Ordinal)
                && (await Host.Namespace.RunAsync("nft", "list", "ruleset")).Output.Contains(
                    "10.96.0.1",
                    StringComparison.Ordinal
                )
                    ? kubeconfig
                    : null,
            "a ready node of Kubernetes",
            LogTails
        );
        return kubeconfig;
    }

    public async ValueTask DisposeAsync()
    {
        await program.DisposeAsync();
        var network = await Host.Namespace.IdAsync();
        await Eventually.HoldsAsync(() => !Usage.ProcessesIn(network).Any(), "the processes of Kubernetes to exit");
        var groups = Directory.GetDirectories("/sys/fs/cgroup").Append("/sys/fs/cgroup");
        foreach (var group in groups.Select(hierarchy => hierarchy + Host.CgroupRoot).Where(Directory.Exists))
            await Eventually.HoldsAsync(
                async () => (await Shell.TryAsync("find", group, "-depth", "-type", "d", "-delete")).ExitCode == 0,
                $"{group} to be empty"
            );
        await lan.DisposeAsync();
    }

    string LogTails() =>
        program.Output
        + string.Concat(
            Directory
                .GetFiles(Host.DataDirectory, "*.log")
                .Select(log => $"--- {log}\n{string.Join('\n', File.ReadLines(log).TakeLast(8))}\n")
        );
}
