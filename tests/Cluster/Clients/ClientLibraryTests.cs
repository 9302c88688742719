using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Clients;

/// <summary>Not on the shared cluster, which a minute of waiting would hold up.</summary>
[Collection(nameof(SingleHostCluster))]
public sealed class ClientLibraryTests(SingleHostCluster reusable)
{
    const int SilentSeconds = 61;

    [CondaFact(CondaPrograms.Python)]
    public async Task Watches_execs_and_port_forwards_of_the_dotnet_and_Python_clients_outlast_a_silent_minute()
    {
        var cluster = await reusable.ResetAsync();
        await cluster.ApplyAsync(
            Given.Pod("echo", "exec busybox nc -ll -p 7000 -e busybox cat", labels: "{app: echo}")
        );
        await PodView.ReadyAsync(cluster, "echo", 1);
        await cluster.HoldsAsync(
            async () =>
                (await cluster.TryOrchAsync("exec", "echo", "--", "busybox", "netstat", "-ltn")).Output.Contains(
                    ":7000"
                ),
            "the echo server"
        );
        var (python, programs) = (
            CondaPrograms.PathOf(CondaPrograms.Python),
            RepoRoot.Below("tests", "ClientLibraries")
        );
        var kubeconfig = await cluster.KubeconfigAsync(null);

        await Task.WhenAll(
            RunAsync(
                "dotnet",
                $"{programs}/{Path.GetRelativePath(RepoRoot.Below("tests", "Cluster"), AppContext.BaseDirectory)}/ClientLibraries.dll"
            ),
            RunAsync(python, $"{programs}/official_client.py"),
            RunAsync(python, $"{programs}/kr8s_client.py")
        );

        async Task RunAsync(string runtime, string program)
        {
            await using var client = RunningProgram.Start(
                cluster.Lan.Outer.Enter(
                    "env",
                    "-i",
                    $"PATH={Environment.GetEnvironmentVariable("PATH")}",
                    $"HOME={cluster.Lan.Directory}",
                    $"TMPDIR={cluster.Lan.Directory}",
                    $"KUBECONFIG={kubeconfig}",
                    runtime,
                    program,
                    "default",
                    $"{SilentSeconds}"
                )
            );
            Assert.True(await client.EndedAsync(TimeSpan.FromMinutes(5)) == 0, $"{program}: {client.Output}");
            foreach (
                var line in (string[])["watch ADDED before", "exec awake 3", "forward ping", "watch MODIFIED after"]
            )
                Assert.Contains(line, client.Output);
        }
    }
}
