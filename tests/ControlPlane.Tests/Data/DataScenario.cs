using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using static Orchestrator.ControlPlane.Tests.Data.DataCluster;

namespace Orchestrator.ControlPlane.Tests.Data;

/// <summary>Starts with a database on n1 that has written "first", on a volume with the policy Delete.</summary>
public abstract class DataScenario : IDisposable
{
    protected DataScenario()
    {
        Cluster.ApplyDatabase(whenDeleted: "Delete");
        Write("first");
        (Then, First) = (Cluster.State, Volume);
        Assert.Same(N1, Cluster.NodeOf(Database));
    }

    private protected DataCluster Cluster { get; } = new();

    private protected DataNode N1 => Cluster.Nodes[0];

    private protected DataNode N2 => Cluster.Nodes[1];

    private protected DataNode N3 => Cluster.Nodes[2];

    protected ClusterState Then { get; }

    protected string First { get; }

    protected string Volume => Cluster.Claim(Database)!.Spec.VolumeName!;

    protected void Write(string text, string claim = Database)
    {
        Cluster.Settle();
        File.WriteAllText(Cluster.FileOf(claim)!, text);
    }

    /// <summary>What the claim's pod sees, or why it waits.</summary>
    protected string Read(string claim = Database)
    {
        Cluster.Settle();
        return Cluster.FileOf(claim) is { } file
            ? File.ReadAllText(file)
            : $"waits: {Cluster.WhyWaiting(Cluster.Pods.Single(pod => pod.Claims().Single().Name == claim))}";
    }

    protected string? StateOf(string volume)
    {
        Cluster.Settle();
        return Cluster.List().SingleOrDefault(each => each.Name == volume)?.State;
    }

    protected void DeleteShop()
    {
        Cluster.Remove(Shop);
        Cluster.Settle();
    }

    public void Dispose()
    {
        Cluster.Dispose();
        GC.SuppressFinalize(this);
    }
}
