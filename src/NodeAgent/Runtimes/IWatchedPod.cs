using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.NodeAgent.Runtimes;

/// <summary>A pod's loop, as its runtime sees it.</summary>
interface IWatchedPod
{
    string Uid { get; }

    Pod Pod { get; }

    PodFacts Facts { get; }

    /// <summary>Completes when the pod is set up for the first time.</summary>
    Task SetUp { get; }

    void Happened(PodEvent happened);

    /// <summary>Reports an exit, with the container's termination message.</summary>
    Task ExitedAsync(string name, int instance, ContainerExit exit, CancellationToken cancel);

    /// <summary>Reports that a container is gone, and that its exit status is unknown.</summary>
    void ContainerLost(string name, int instance, string why);

    /// <summary>Reports that the sandbox is gone with all its processes.</summary>
    void SandboxLost(string why);

    /// <summary>The containers that it takes to be created or running.</summary>
    List<(string Name, int Instance, string Id)> Living() =>
        [
            .. from pair in Facts.Containers
            where pair.Value.Stage is ContainerStage.Created or ContainerStage.Running
            let instance = pair.Value.Instances - 1
            select (pair.Key, instance, PodPlaces.IdOf(Uid, pair.Key, instance)),
        ];
}
