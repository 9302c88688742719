using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Docker;

/// <summary>A cluster of one node, and a dockerd with a Swarm on a network of its own. Both have the same images.</summary>
public sealed class Engines : IAsyncLifetime
{
    /// <summary>A scenario waits for dozens of containers, on a machine that may be very busy.</summary>
    static readonly TimeSpan ScenarioTimeout = TimeSpan.FromMinutes(15);

    TestCluster? _cluster;
    Lan? _dockerLan;
    RunningProgram? _dockerd;

    public static string Folder { get; } = RepoRoot.Below("tests", "Cluster", "Docker");

    TestCluster Cluster => _cluster ?? throw new InvalidOperationException("the cluster has not started");

    Lan DockerLan => _dockerLan ?? throw new InvalidOperationException("dockerd has not started");

    LanHost DockerHost => DockerLan.Hosts[0];

    string DockerSocket => $"unix://{DockerHost.DataDirectory}/socket";

    public async Task InitializeAsync()
    {
        _dockerLan = await Lan.MakeAsync(hosts: 1);
        var log = $"{DockerLan.Directory}/dockerd.log";
        _dockerd = RunningProgram.StartLogged(
            log,
            DockerHost.Namespace.Enter($"{Folder}/dockerd.sh", DockerHost.DataDirectory, DockerHost.CgroupRoot)
        );
        _cluster = await TestCluster.StartAsync(hosts: 1);
        await Eventually.HoldsAsync(
            async () => (await DockerAsync("version")).ExitCode == 0,
            "dockerd",
            () => File.ReadAllText(log)
        );
        (
            await DockerAsync("swarm", "init", "--advertise-addr", DockerHost.Address, "--dispatcher-heartbeat", "1m")
        ).Succeeded();
        var busybox = $"{DockerLan.Directory}/bb.tar";
        await Shell.RunAsync($"{Folder}/image.sh", busybox, "bb:1");
        foreach (var archive in (string[])[busybox, await TestImage.Postgres.ArchiveAsync()])
        {
            (await DockerAsync("load", "--input", archive)).Succeeded();
            await Cluster.OrchAsync("image", "import", archive);
        }
    }

    /// <param name="engine">docker, node or remote: see prelude.sh.</param>
    /// <returns>The script's standard output.</returns>
    public async Task<string> RunAsync(string script, string engine)
    {
        var host = engine == "docker" ? DockerHost : Cluster.Hosts[0];
        var home = $"{Cluster.Lan.Directory}/{engine}";
        var project = Directory.CreateDirectory($"{home}/{Path.GetFileNameWithoutExtension(script)}").FullName;
        await using var shell = RunningProgram.Start(
            (engine == "remote" ? Cluster.Lan.Outer : host.Namespace).Enter(
                "env",
                $"--chdir={project}",
                $"ENGINE={engine}",
                $"HOST_ADDRESS={host.Address}",
                $"SEED={Cases.Seed}",
                $"STEPS={Cases.Or(12, 100)}",
                $"DOCKER_HOST={DockerSocket}",
                $"DOCKER_CONFIG={home}/.docker",
                $"DOCKER_COMPOSE={CondaPrograms.PathOf("docker-compose")}",
                $"ORCH={Programs.Orch}",
                $"ORCH_SERVER={Cluster.Hosts[0].Address}",
                $"ORCH_CONFIG={Cluster.Lan.Directory}/config",
                "bash",
                "-c",
                $"exec </dev/null >'{project}.out'; . '{Folder}/prelude.sh'; . '{script}'"
            )
        );
        var exitCode = await shell.EndedAsync(ScenarioTimeout);
        var output = await File.ReadAllTextAsync($"{project}.out");
        Assert.True(exitCode == 0, $"under {engine}, {script} exited with {exitCode}:\n{output}\n{shell.Output}");
        return output;
    }

    public async Task DisposeAsync()
    {
        await using var cluster = _cluster;
        await using var lan = _dockerLan;
        await using var dockerd = _dockerd;
        if (dockerd is null)
            return;
        await DockerAsync("swarm", "leave", "--force"); // fails only if there is no Swarm
        dockerd.Signal(RunningProgram.Terminate);
        await dockerd.EndedAsync(ScenarioTimeout);
        Leftovers.RemoveEmptyCgroup(DockerHost.CgroupRoot);
    }

    Task<ShellResult> DockerAsync(params IReadOnlyList<string> arguments) =>
        DockerHost.Namespace.TryAsync(["docker", "--host", DockerSocket, .. arguments]);
}
