using Grpc.Core;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Grpc;

/// <summary>Warnings in a response's trailers: those of admission, and that a status may be stale.</summary>
public sealed partial class ClusterService
{
    /// <summary>Trailers have to stay small.</summary>
    const int MaxNamedNodes = 10,
        MaxWarnings = 8,
        MaxWarningLength = 1024;

    /// <summary>For writes whose response has no field for warnings. A trailer takes printable ASCII only.</summary>
    static void Warn(ServerCallContext context, WriteOutcome outcome, params IEnumerable<string> more)
    {
        var warnings = more.Concat(outcome.Decision.Steps.SelectMany(step => step.Warnings));
        foreach (var warning in warnings.Distinct().Take(MaxWarnings))
            context.ResponseTrailers.Add(
                ResponseWarnings.Trailer,
                string.Concat(warning.Take(MaxWarningLength).Select(each => each is < ' ' or > '~' ? '?' : each))
            );
    }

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
