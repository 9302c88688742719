using System.Text.Json.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Testing;

namespace Orchestrator.Simulation;

/// <summary>A cluster of two nodes with a client of each API, for tests of one controller.</summary>
public abstract class ControllerScenario
{
    protected ControllerScenario()
    {
        Cluster.Start(nodes: 2);
        Api = new KubernetesClient(Cluster);
    }

    private protected SmallCluster Cluster { get; } = new(Cases.Seed) { PreemptsAndExplains = true };

    private protected KubernetesClient Api { get; }

    protected void Apply(bool throughKubernetes, params string[] documents)
    {
        if (throughKubernetes)
            Api.Apply(documents);
        else
            Cluster.Apply(documents);
    }

    protected void Delete(Resource resource)
    {
        Assert.IsType<Applied>(Cluster.Write(new Delete(resource.Key)));
        Cluster.Settle();
    }

    protected void Wait(int seconds)
    {
        Cluster.Advance(TimeSpan.FromSeconds(seconds));
        Cluster.Settle();
    }

    protected T Stored<T>(string name)
        where T : Resource => Cluster.State.All<T>(typeof(T).Name).Single(each => each.Name == name);

    /// <summary>A field as Kubernetes clients see it, in JSON with single quotes.</summary>
    protected string Shown(string kind, string name, params string[] path) =>
        path.Aggregate((JsonNode?)Api.Get(kind, name), (json, field) => json?[field])?.ToJsonString().Replace('"', '\'')
        ?? "null";
}
