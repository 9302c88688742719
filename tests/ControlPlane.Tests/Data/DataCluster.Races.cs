using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.ControlPlane.Tests.Data;

/// <summary>Pods that reach a node by a stale decision, or without the scheduler.</summary>
sealed partial class DataCluster
{
    readonly HashSet<string?> _pinned = [];

    /// <summary>Chooses the races; null for none.</summary>
    public Random? Races
    {
        get => _cluster.Delays;
        set => _cluster.Delays = value;
    }

    public bool HasBindingsInFlight => _cluster.HasBindingsInFlight;

    public void CommitBindings() => _cluster.CommitBindings();

    /// <summary>A pod whose nodeName is not its claim's node waits for ever, until the user deletes it.</summary>
    public void DeleteMispinnedPods() =>
        Commit([
            .. from pod in Pods
            where _pinned.Contains(pod.Metadata.Uid) && pod.Spec.NodeName != NodeOf(pod.Claims().Single().Name)?.Name
            select new Delete(pod.Key, GraceSeconds: 0),
        ]);

    /// <summary>Sets nodeName without any check, as a template does.</summary>
    void PinSomePods()
    {
        foreach (
            var pod in Pods.Where(pod => pod.Spec.NodeName is null && !pod.IsBeingDeleted() && Races?.Next(3) == 0)
        )
        {
            if ((NodeOf(pod.Claims().Single().Name) ?? Nodes.Find(node => node.IsUp)) is not { IsUp: true } host)
                continue;
            _pinned.Add(pod.Metadata.Uid);
            Commit(new Bind(pod.Key, pod.Metadata.Uid!, host.Name));
        }
    }
}
