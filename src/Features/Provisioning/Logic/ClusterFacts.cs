using Orchestrator.Model.Nodes;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;

namespace Orchestrator.Provisioning;

/// <summary>What the cluster reports. The objects are read through the quorum.</summary>
public sealed record ClusterFacts(IReadOnlyList<ServerFacts> Servers, ClusterState State)
{
    /// <summary>Of the pods, if the nodes differ in architecture.</summary>
    public IReadOnlyList<LimitedImage> Images { get; init; } = [];

    public IEnumerable<Node> Nodes => State.All<Node>(Node.KindName);

    public ServerFacts? FindServer(string name) => Servers.FirstOrDefault(each => each.Name == name);

    public Node? FindNode(string name) => State.Find<Node>(Node.KindName, "", name);

    public string? AddressOf(string name) => FindServer(name)?.Api.Host ?? FindNode(name)?.Status.InternalIp();
}

public sealed record ServerFacts(string Name, Uri Api, string Version)
{
    public bool IsLeader { get; init; }

    public bool IsLearner { get; init; }

    /// <summary>Null if it responds and has caught up.</summary>
    public string? Failure { get; init; }
}
