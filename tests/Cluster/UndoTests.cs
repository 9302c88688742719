using System.Text.Json.Nodes;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

public sealed class UndoTests
{
    [Fact]
    public async Task A_server_that_joins_later_brings_back_a_namespace_from_the_history_on_disk()
    {
        await using var cluster = await TestCluster.StartApartAsync(agents: 1, [], spareHosts: 1);
        var joining = cluster.Hosts[^1];
        await cluster.OrchAsync("create", "namespace", "shop");
        await cluster.OrchAsync("create", "secret", "generic", "db", "-n", "shop", "--from-literal=password=friday");
        var revision = (await cluster.OrchAsync("history", "secret/db", "-n", "shop")).Lines[1].Split(' ')[0];
        await cluster.OrchAsync("delete", "namespace", "shop");

        // More than memory holds. The rotation then writes a snapshot without the deletion.
        for (var round = 0; round < 25; round++)
        {
            await File.WriteAllTextAsync($"{cluster.Lan.Directory}/large", new string('x', 1_000_000));
            await cluster.OrchAsync("create", "configmap", "large", $"--from-file={cluster.Lan.Directory}/large");
            await cluster.OrchAsync("delete", "configmap", "large");
        }

        await cluster.OrchAsync("cluster", "rotate-key");
        cluster.Start(joining);
        await cluster.HoldsAsync(
            async () =>
                (await cluster.TryOrchAtAsync(joining, "rollback", "-n", "shop", "--to", revision)).ExitCode == 0,
            "the rollback"
        );

        Assert.Contains(
            "password: ZnJpZGF5",
            (await cluster.OrchAsync("get", "secret", "db", "-n", "shop", "-o", "yaml")).Output,
            StringComparison.Ordinal
        );
        var status = JsonNode.Parse((await cluster.TryOrchAtAsync(joining, "status", "-o", "json")).Output);
        Assert.Equal(0, (long?)status?["undo"]?["oldestRevision"]);
    }
}
