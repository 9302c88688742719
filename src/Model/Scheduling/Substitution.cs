using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Scheduling;

/// <summary>A replica that runs in place of one on a silent node. It is an ordinary one once its original is deleted.</summary>
public static class Substitution
{
    /// <summary>On a substitute: the name of its original.</summary>
    public const string Annotation = "node.orchestrator/substitute-for";

    public static string? OriginalName(Pod pod) => pod.Metadata.Annotations.GetValueOrDefault(Annotation);

    public static bool IsSubstitute(ClusterState state, Pod pod) =>
        OriginalName(pod) is { } name
        && state.Find<Pod>(Pod.KindName, pod.Namespace, name) is { } original
        && !original.IsBeingDeleted()
        && !original.IsTerminal();
}
