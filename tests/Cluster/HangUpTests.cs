using System.Net;
using Orchestrator.Contracts;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

[Collection(nameof(SingleHostCluster))]
public sealed class HangUpTests(SingleHostCluster reusable)
{
    [Fact]
    public async Task Watchers_that_leave_in_the_midst_of_a_list_are_no_errors_of_the_server()
    {
        var cluster = await reusable.ResetAsync();
        var host = cluster.Hosts[0];
        var logStart = host.LogText().Length;
        await cluster.ApplyAsync(string.Join("\n---\n", Enumerable.Range(0, 200).Select(number => $"{{apiVersion: v1, kind: ConfigMap, metadata: {{name: listed-{number}}}}}")));
        using var channel = Intruder.WithContext(cluster.Lan.Outer, "a user", Path.Combine(host.DataDirectory, "admin.json")).Channel(new IPEndPoint(IPAddress.Parse(host.Address), 6440));
        await Parallel.ForAsync(0, Cases.Or(500, 2_000), new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (_, token) =>
        {
            // With a deadline, a call hears of its end a moment after its stream does.
            using var watch = new Contracts.Cluster.ClusterClient(channel).Watch(new WatchRequest { Kind = "ConfigMap", Namespace = "default" }, deadline: DateTime.UtcNow.AddMinutes(1), cancellationToken: token);
            Assert.True(await watch.ResponseStream.MoveNext(token));
        });

        Assert.DoesNotContain(host.LogText()[logStart..].Split('\n'), line => line.Contains(" ERR ", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_server_that_is_stopped_is_no_error_of_its_agents()
    {
        await using var cluster = await TestCluster.StartApartAsync();
        var (server, node) = (cluster.Hosts[0], cluster.Hosts[1]);

        Assert.Equal(0, await server.StopAsync());

        await cluster.HoldsAsync(() => Task.FromResult(node.LogText().Contains("ended: Connection refused", StringComparison.Ordinal)), "the agent's next try");
        Assert.DoesNotContain(node.LogText().Split('\n'), line => line.Contains(" ERR ", StringComparison.Ordinal));
    }
}
