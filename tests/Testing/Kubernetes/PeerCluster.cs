using Orchestrator.Testing.Clusters;

namespace Orchestrator.Testing.Kubernetes;

/// <summary>Real Kubernetes, by Peer/run.sh on each host. A host's PID namespace ends all of its processes at once.</summary>
public sealed class PeerCluster : IAsyncDisposable
{
    readonly List<RunningProgram> _programs;

    PeerCluster(Lan lan, List<RunningProgram> programs) => (Lan, _programs) = (lan, programs);

    public Lan Lan { get; }

    /// <param name="runtime">The OCI runtime below containerd.</param>
    /// <param name="images">Archives that every node imports.</param>
    /// <param name="variables">The optional ones of run.sh, as NAME=VALUE.</param>
    public static async Task<PeerCluster> StartAsync(
        int nodes,
        string runtime,
        IReadOnlyList<string> images,
        params IReadOnlyList<string> variables
    )
    {
        var lan = await Lan.MakeAsync(nodes);
        foreach (var host in lan.Hosts)
            await lan.Outer.RunAsync(
                "ip",
                "route",
                "add",
                $"10.244.{host.Address.Split('.')[3]}.0/24",
                "via",
                host.Address
            );
        return new PeerCluster(lan, [.. lan.Hosts.Select(Start)]);

        RunningProgram Start(LanHost host) =>
            RunningProgram.Start(
                host.Namespace.Enter([
                    "env",
                    .. variables,
                    $"NODES={string.Join(' ', lan.Hosts.Select(each => each.Address))}",
                    $"SERVER_DIR={lan.Hosts[0].DataDirectory}",
                    "unshare",
                    "--mount",
                    "--pid",
                    "--mount-proc",
                    "--kill-child",
                    RepoRoot.Below("tests", "Testing", "Kubernetes", "Peer", "run.sh"),
                    host.DataDirectory,
                    host.Address,
                    host.CgroupRoot,
                    runtime,
                    .. images,
                ])
            );
    }

    /// <summary>Waits until every node is ready and its kube-proxy has written the rules.</summary>
    public async Task<string> KubeconfigAsync()
    {
        var kubeconfig = Path.Combine(Lan.Hosts[0].DataDirectory, "kubeconfig");
        string[] nodes =
        [
            CondaPrograms.PathOf("kubectl"),
            $"--kubeconfig={kubeconfig}",
            $"--cache-dir={Lan.Directory}/cache",
            "get",
            "nodes",
        ];
        foreach (var host in Lan.Hosts)
        {
            await Eventually.HoldsAsync(() => File.Exists($"{host.DataDirectory}/kubelet.log"), "a kubelet", LogTails);
            await UntilAsync(host.Namespace, ["nft", "list", "ruleset"], "10.96.0.1", 1);
        }

        await UntilAsync(Lan.Outer, nodes, " Ready ", Lan.Hosts.Count);
        return kubeconfig;

        Task UntilAsync(NetworkNamespace network, string[] command, string text, int times) =>
            Eventually.SparinglyAsync(
                async () => (await network.TryAsync(command)).Output.Split(text).Length > times ? text : null,
                $"'{text}' from {command[0]}",
                LogTails
            );
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var program in _programs)
            await program.DisposeAsync();
        foreach (var host in Lan.Hosts)
        {
            await Eventually.HoldsAsync(
                async () => (await Shell.RunAsync("ip", "netns", "pids", host.Namespace.Name)).Output.Length == 0,
                "the processes of Kubernetes to exit"
            );
            var groups = Directory.GetDirectories("/sys/fs/cgroup").Append("/sys/fs/cgroup");
            foreach (var group in groups.Select(hierarchy => hierarchy + host.CgroupRoot).Where(Directory.Exists))
                await Eventually.HoldsAsync(
                    async () => (await Shell.TryAsync("find", group, "-depth", "-type", "d", "-delete")).ExitCode == 0,
                    $"{group} to be empty"
                );
        }

        await Lan.DisposeAsync();
    }

    string LogTails() =>
        string.Concat(_programs.Select(program => program.Output))
        + string.Concat(
            Lan.Hosts.SelectMany(host => Directory.GetFiles(host.DataDirectory, "*.log"))
                .Select(log => $"--- {log}\n{string.Join('\n', File.ReadLines(log).TakeLast(8))}\n")
        );
}
