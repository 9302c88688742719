using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Grpc;

/// <summary>Says in a response's trailers when the status that it shows may be stale.</summary>
public sealed partial class ClusterService
{
    /// <summary>Trailers have to stay small.</summary>
    const int MaxNamedNodes = 10;

    void WarnIfStale(ClusterState state, IEnumerable<Resource> shown, ServerCallContext context)
    {
        if (store.IsRefusingStatus)
        {
            context.ResponseTrailers.Add(
                ResponseWarnings.Trailer,
                "status may be stale: the leader's disk is full, so nodes can't report. Pods shown as Running may have ended. Free space on the servers' disks."
            );
        }

        var silent = shown
            .OfType<Pod>()
            .Where(pod => pod.Status.Phase == PodPhase.Running)
            .Select(pod => pod.Spec.NodeName)
            .OfType<string>()
            .Distinct()
            .Where(name => state.Find<Node>(Node.KindName, "", name)?.IsReady() != true)
            .Order(StringComparer.Ordinal)
            .ToList();
        if (silent.Count == 0)
            return;
        var more = silent.Count > MaxNamedNodes ? $" and {silent.Count - MaxNamedNodes} more" : "";
        context.ResponseTrailers.Add(
            ResponseWarnings.Trailer,
            $"status may be stale: pods on {string.Join(", ", silent.Take(MaxNamedNodes))}{more} are shown as last reported, because the node is not ready. See `orch describe node {silent[0]}`."
        );
    }
}
