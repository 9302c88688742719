using System.Text.RegularExpressions;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

[Collection("alone")]
[Trait("Run", "alone")] // other tests would lengthen the stalls
public sealed class StallTests
{
    [Fact]
    public async Task A_second_without_CPU_or_disk_costs_no_leader_node_silo_or_virtual_IP()
    {
        var files = Directory.CreateTempSubdirectory("stall").FullName;
        try
        {
            var orchd = await WithStallingDiskAsync(files);
            await using var cluster = await TestCluster.StartAsync(orchd, hosts: 3, ["--vip", VipClient.Address]);
            await cluster.HoldsAsync(
                async () => cluster.Hosts.All(HasSilo) && await cluster.ReadyNodesAsync() == 3,
                "all silos and nodes"
            );
            await WriteThroughEachAsync(cluster);
            var leader = await cluster.SomeLeaderAsync();
            var before = Transitions(cluster);
            Assert.All(Signs, sign => Assert.Contains(before, line => Regex.IsMatch(line, sign)));

            IReadOnlyList<LanHost>[] groups =
            [
                [leader],
                [cluster.Hosts.First(host => host != leader)],
                cluster.Hosts,
            ];
            foreach (var hosts in Enumerable.Repeat(groups, Cases.Or(1, 10)).SelectMany(each => each))
            {
                var daemonsAndEdges = string.Join(
                    ' ',
                    hosts.SelectMany(host => NativeAgentTests.EdgeProcesses(host).Append(host.ProcessId!.Value))
                ); // they run
                var disks = string.Join(' ', hosts.Select(host => $"{files}/{host.Name}"));
                await StallAsync(cluster, $"kill -STOP {daemonsAndEdges}", $"kill -CONT {daemonsAndEdges}");
                await StallAsync(cluster, $"touch {disks}", $"rm {disks}");
            }

            Assert.Empty(Transitions(cluster).Except(before));
        }
        finally
        {
            Directory.Delete(files, recursive: true);
        }
    }

    [Fact]
    public async Task A_flood_of_large_lists_costs_no_leader_and_no_write()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        for (var each = 0; each < 20; each++)
        {
            await cluster.ApplyAsync(
                $"{{apiVersion: v1, kind: ConfigMap, metadata: {{name: large-{each}}}, data: {{text: {new string('x', 500_000)}}}}}"
            );
        }

        var leader = await cluster.SomeLeaderAsync();
        var before = Elections();

        var flood = Task.WhenAll(Enumerable.Range(0, 12).Select(_ => ListAsync()));
        while (!flood.IsCompleted)
            await WriteThroughEachAsync(cluster);
        await flood;

        Assert.Equal(before, Elections());

        List<string> Elections() => Transitions(cluster).FindAll(line => Regex.IsMatch(line, Signs[0]));

        async Task ListAsync()
        {
            for (var round = 0; round < Cases.Or(2, 20); round++)
                (await cluster.TryOrchAtAsync(leader, "get", "configmaps", "-o", "json")).Succeeded();
        }
    }

    /// <summary>How a change of each kind is logged. The start of a cluster has them all.</summary>
    static string[] Signs => ["This server (is|lost) the leader", @"s\d: \w+ -> ", "The Orleans silo", "announcing "];

    static bool HasSilo(LanHost host) =>
        Regex.Match(host.LogText(), "Orleans silo(?: is listening| failed|:)", RegexOptions.RightToLeft).Value
        == "Orleans silo is listening";

    static List<string> Transitions(TestCluster cluster) =>
        [
            .. cluster
                .Hosts.SelectMany(host => host.LogText().Split('\n'))
                .Where(line => Regex.IsMatch(line, string.Join('|', Signs))),
        ];

    // The second sleep keeps two stalls from counting as one.
    static Task StallAsync(TestCluster cluster, string begin, string end) =>
        Task.WhenAll(
            Shell.RunAsync("sh", "-ec", $"{begin}; sleep 1; {end}; sleep 1.5"),
            WriteThroughEachAsync(cluster)
        );

    static async Task WriteThroughEachAsync(TestCluster cluster)
    {
        foreach (var host in cluster.Hosts)
            (await cluster.TryOrchAtAsync(host, "create", "configmap", $"c{Guid.NewGuid():N}")).Succeeded();
    }

    /// <summary>An orchd whose flushes wait while the directory has a file of its host's name.</summary>
    static async Task<string> WithStallingDiskAsync(string files)
    {
        var source = RepoRoot.Below("tests", "Faults", "Processes", "slow-disk.c");
        await Shell.RunAsync("gcc", "-shared", "-fPIC", "-o", $"{files}/disk.so", source);
        await File.WriteAllTextAsync(
            $"{files}/orchd",
            $"#!/bin/sh\nLD_PRELOAD={files}/disk.so STALLED_DISK={files}/$3 exec '{Programs.Orchd}' \"$@\"\n"
        );
        await Shell.RunAsync("chmod", "+x", $"{files}/orchd");
        return $"{files}/orchd";
    }
}
