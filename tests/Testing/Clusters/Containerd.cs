namespace Orchestrator.Testing.Clusters;

/// <summary>Debian's containerd for one test node: in its network namespace, with its own root, state and socket.</summary>
public sealed class Containerd(string networkNamespace) : IAsyncDisposable
{
    /// <summary>A second runtime handler. ORCH_CONTAINERD_HANDLER replaces its TOML, to try another shim.</summary>
    public const string OtherHandler = "other";

    static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(60);

    RunningProgram? _program;

    public string Root { get; } = Directory.CreateTempSubdirectory("orch-ctd-").FullName;

    public string Socket => $"{Root}/sock";

    public async Task StartAsync()
    {
        await Shell.RunAsync("ln", "-sf", "/usr/lib/cni/loopback", Directory.CreateDirectory($"{Root}/bin").FullName);
        await File.WriteAllTextAsync(
            $"{Root}/config.toml",
            $$"""
            version = 2
            root = "{{Root}}/root"
            state = "{{Root}}/state"
            disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
            grpc = { address = "{{Socket}}" }
            [timeouts] # for a loaded machine
            "io.containerd.timeout.shim.load" = "60s"
            "io.containerd.timeout.shim.cleanup" = "60s"
            "io.containerd.timeout.shim.shutdown" = "60s"
            "io.containerd.timeout.task.state" = "60s"
            [plugins."io.containerd.grpc.v1.cri"]
            restrict_oom_score_adj = true # lowering it takes a capability that root lacks on some machines
            netns_mounts_under_state_dir = true
            cni = { bin_dir = "{{Root}}/bin", conf_dir = "{{Root}}/net.d" }
            [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
            {{Runc("runc")}}
            [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.{{OtherHandler}}]
            {{Environment.GetEnvironmentVariable("ORCH_CONTAINERD_HANDLER") ?? Runc(OtherHandler)}}
            """
        );
        _program = RunningProgram.StartLogged(
            $"{Root}/log",
            "nsenter",
            $"--net={networkNamespace}",
            "containerd",
            "--config",
            $"{Root}/config.toml"
        );
        // The last step of the CRI plugin's start.
        await Eventually.HoldsAsync(
            () => Log().Contains("Start streaming server", StringComparison.Ordinal) && File.Exists(Socket),
            "containerd to start",
            Log
        );

        string Runc(string state) => $"runtime_type = 'io.containerd.runc.v2'\noptions = {{ Root = '{Root}/{state}' }}";
    }

    /// <summary>Its containers go on.</summary>
    public async Task KillAsync()
    {
        if (_program is not { } program)
            return;
        _program = null;
        program.Signal(RunningProgram.Kill);
        await program.EndedAsync(StopTimeout);
        await program.DisposeAsync();
        File.Delete($"{Root}/log");
        File.Delete(Socket);
    }

    public async Task<string> CtrAsync(params string[] arguments) =>
        (await Shell.RunAsync(["ctr", "--address", Socket, "--namespace", "k8s.io", .. arguments])).Output;

    /// <summary>After the node's reset.</summary>
    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        foreach (var shim in Leftovers.ProcessesNaming(Socket))
            Signals.Send(shim, RunningProgram.Kill);
        var mounts = (await File.ReadAllLinesAsync("/proc/self/mounts")).Select(line => line.Split(' ')[1]);
        foreach (var mount in mounts.Where(path => path.StartsWith($"{Root}/", StringComparison.Ordinal)).Reverse())
            await Shell.RunAsync("umount", "--lazy", mount);
        Directory.Delete(Root, recursive: true);
    }

    string Log() => Leftovers.Read($"{Root}/log");
}
