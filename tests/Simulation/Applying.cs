using Orchestrator.Manifests;
using Orchestrator.Model.State;
using Orchestrator.Testing;

namespace Orchestrator.Simulation;

/// <summary>Manifests through the real admission.</summary>
static class Applying
{
    /// <summary>The operations that <c>orch apply</c> of these YAML documents would write now.</summary>
    public static IReadOnlyList<Operation> Admit(this SmallCluster cluster, params IEnumerable<string> documents)
    {
        var read = ManifestReader.Read([new ManifestFile("test.yaml", string.Join("\n---\n", documents))]);
        Assert.Empty(read.Problems);
        var count = 0;
        var decision = Admitting.Apply(cluster.State, read.Objects.Select(each => each.Written.ToJsonString()), () =>
            $"uid-{cluster.State.Revision}-{count++}"
        );
        Assert.Empty(decision.Problems);
        return decision.Operations;
    }

    public static void Apply(this SmallCluster cluster, params IEnumerable<string> documents)
    {
        Assert.IsType<Applied>(cluster.Write(cluster.Admit(documents)));
        cluster.Settle();
    }
}
