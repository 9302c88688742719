using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Builds;

public sealed class BuildCrashTests
{
    /// <summary>The agent's tests cover a client that hangs up, in one process.</summary>
    [Fact]
    public async Task After_kill_9_in_a_step_the_image_is_absent_and_the_node_is_clean()
    {
        await using var cluster = await TestCluster.StartAsync(hosts: 1);
        var host = cluster.Hosts[0];
        var context = await BuildTests.ExampleAsync(cluster, "crash");
        await File.AppendAllTextAsync(
            $"{context}/Dockerfile",
            "ARG SECONDS=3600\nRUN echo step-$SECONDS && sleep $SECONDS\n"
        );

        await using (var build = await StartAsync())
        {
            await host.KillAsync();
            Assert.Equal(1, await build.EndedAsync(TimeSpan.FromMinutes(2)));
        }

        cluster.Start(host);
        await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync() == 1 && IsClean(), "a clean node");
        Assert.DoesNotContain("crash", (await cluster.OrchAsync("image", "ls")).Output, StringComparison.Ordinal);
        await cluster.HoldsAsync(
            async () =>
                (await cluster.TryOrchAsync("image", "build", "-t", "crash", "--build-arg=SECONDS=0", context)).ExitCode
                == 0,
            "a build"
        );

        // Without another start, `orchd reset` removes it all; disposing of the cluster checks that.
        await using var last = await StartAsync();
        await host.KillAsync();

        async Task<RunningProgram> StartAsync()
        {
            var build = RunningProgram.Start(cluster.OrchCommand(["image", "build", "-t", "crash", context]));
            await cluster.HoldsAsync(
                () => Task.FromResult(build.Output.Contains("step-3600", StringComparison.Ordinal)),
                "the step"
            );
            return build;
        }

        bool IsClean() =>
            host.Containers().Count == 0
            && Directory.GetDirectories($"{host.DataDirectory}/agent/builds/work").Length == 0
            && Directory.GetDirectories($"{host.RunDirectory}/builds").Length == 0;
    }
}
