using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

public sealed class FullDiskTests
{
    [Fact]
    public async Task A_leader_with_a_full_disk_steps_down_and_every_server_accepts_writes()
    {
        await using var cluster = await TestCluster.StartAsync(Programs.Orchd, 3, [], diskMebibytes: 512);
        var full = await cluster.SomeLeaderAsync();
        var free = new DriveInfo(full.DataDirectory).AvailableFreeSpace;

        await Shell.RunAsync("fallocate", $"--length={free - (8 << 20)}", $"{full.DataDirectory}/filler");

        await cluster.HoldsAsync(
            async () => await cluster.LeaderAsync() is { } leader && leader != full,
            "a new leader"
        );
        foreach (var server in cluster.Hosts)
            await cluster.HoldsAsync(
                async () =>
                    (
                        await cluster.TryApplyAsync(
                            $"{{apiVersion: v1, kind: ConfigMap, metadata: {{name: {server.Name}}}}}",
                            server
                        )
                    ).ExitCode == 0,
                $"a write through {server.Name}"
            );
        Assert.Matches($@"node/{full.Name}: its disk is \d+ % full", (await cluster.TryOrchAsync("status")).Output);
    }
}
