using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;

namespace Orchestrator.Cli.Tests;

public sealed class NodeRemovalTests
{
    [Fact]
    public async Task Removing_a_node_names_its_volumes_and_no_others()
    {
        await using var cluster = await FakeCluster.StartAsync([
            .. Objects.Timeless,
            On("n1", "pvc-a"),
            On("n2", "pvc-b"),
        ]);
        Dictionary<string, string> environment = new()
        {
            ["ORCH_SERVER"] = $"http://{cluster.Address}",
            ["ORCH_CONFIG"] = "/nonexistent/config.json",
        };

        var outcome = await Orch.RunAsync(["node", "rm", "n2"], Path.GetTempPath(), "", environment);

        Assert.Equal((0, "node/n2 removed\n"), (outcome.Exit, outcome.Output));
        Assert.Contains("pvc-b (Bound, claim shop/data): agent/claims/pvc-b", outcome.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain("pvc-a", outcome.Errors, StringComparison.Ordinal);
    }

    static PersistentVolume On(string node, string name)
    {
        NodeSelectorRequirement here = new()
        {
            Key = PersistentVolume.Hostname,
            Operator = NodeSelectorOperator.In,
            Values = [node],
        };
        return new PersistentVolume
        {
            Metadata = new ObjectMeta { Name = name },
            Spec = new PersistentVolumeSpec
            {
                ClaimRef = new ClaimReference
                {
                    Namespace = "shop",
                    Name = "data",
                    Uid = "c",
                },
                NodeAffinity = new VolumeNodeAffinity
                {
                    Required = new NodeSelector
                    {
                        NodeSelectorTerms = [new NodeSelectorTerm { MatchExpressions = [here] }],
                    },
                },
            },
        };
    }
}
