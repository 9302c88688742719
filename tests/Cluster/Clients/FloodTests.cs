using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Clients;

/// <summary>With the default node lease and election timeout.</summary>
[Collection("alone")] // or the tests with this trait would run beside each other
[Trait("Run", "alone")]
public sealed class FloodTests
{
    const string ConfigMaps = "/api/v1/namespaces/flooded/configmaps";

    /// <summary>More than one client may have in flight and queued.</summary>
    const int Senders = 320;

    /// <summary>Two node leases.</summary>
    static readonly TimeSpan Duration = TimeSpan.FromSeconds(6);

    [CondaFact(TestNamespace.Kubectl)]
    public async Task A_client_that_floods_and_one_that_stops_reading_cost_no_node_and_no_leader()
    {
        await using var cluster = await TestCluster.StartAsync();
        var leader = await cluster.SomeLeaderAsync();
        await using var ns = await TestNamespace.CreateAsync(cluster, "flooded", leader);
        using var flooder = await cluster.ApiClientAsync(leader, "flooder");
        using var stalled = await cluster.ApiClientAsync(leader, "stalled");
        await using var nodes = ns.Start(TestNamespace.Kubectl, "get nodes -w");
        await nodes.PrintsAsync("s3 +Ready");
        await Task.WhenAll(cluster.Hosts.Select(PrioritizeAsync));
        var terms = await TermsAsync(cluster);

        // 16 MiB of events for each watch, which is more than the socket buffers hold.
        var unread = await Task.WhenAll(
            Enumerable.Range(0, 4).Select(_ => stalled.WatchAsync($"{ConfigMaps}?watch=true"))
        );
        await flooder.PostAsync(ConfigMaps, """{"metadata":{"name":"big"}}""");
        for (var round = 0; round < 64; round++)
            await flooder.PatchAsync(
                $"{ConfigMaps}/big",
                $$$"""{"data":{"a":"{{{round}}}{{{new string('x', 256 << 10)}}}"}}"""
            );

        var codes = new ConcurrentDictionary<int, int>();
        var over = Task.Delay(Duration);
        var limit = Task.Delay(10 * Duration); // a slow machine takes longer to open enough connections
        var flood = Task.WhenAll(Enumerable.Range(0, Senders).Select(FloodAsync));
        await Eventually.HoldsAsync(
            () => codes.ContainsKey(429),
            "the flood to be throttled",
            () => string.Join(' ', codes)
        );
        Assert.Equal("configmap/other created", await ns.KubectlAsync("create configmap other"));
        await flood;

        Assert.Equal([200, 201, 429], codes.Keys.Order());
        Assert.Equal(terms, await TermsAsync(cluster));
        Assert.False(nodes.HasEnded, nodes.Output);
        Assert.DoesNotContain("NotReady", nodes.Output);
        Array.ForEach(unread, watch => watch.Dispose());

        async Task FloodAsync(int sender)
        {
            while (!over.IsCompleted || (!codes.ContainsKey(429) && !limit.IsCompleted))
            {
                var response =
                    sender % 2 == 0
                        ? await flooder.SendAsync("GET", ConfigMaps)
                        : await flooder.SendAsync("POST", ConfigMaps, """{"metadata":{"generateName":"flood-"}}""");
                codes.AddOrUpdate(response.Code, 1, (_, count) => count + 1);
            }
        }
    }

    /// <summary>A real client has its own machine. This one would take the servers' cores with its TLS and JSON.</summary>
    static Task PrioritizeAsync(LanHost host) =>
        Eventually.HoldsAsync(
            async () =>
                (await Shell.TryAsync("sh", "-c", $"cd /proc/{host.ProcessId}/task && renice -4 -p *")).ExitCode == 0,
            "renice, which fails if a thread ends meanwhile"
        );

    /// <summary>Every election starts a new term.</summary>
    static async Task<List<string>> TermsAsync(TestCluster cluster)
    {
        var status = (await cluster.OrchAsync("cluster", "status")).Output;
        List<string> terms =
        [
            .. Regex.Matches(status, @"(?m)^s\d +(?:\S+ +){3}(\d+) ").Select(row => row.Groups[1].Value),
        ];
        Assert.True(terms.Count == cluster.Hosts.Count, status);
        return terms;
    }
}
