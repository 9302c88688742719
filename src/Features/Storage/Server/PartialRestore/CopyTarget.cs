using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Policies;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Volumes.PartialRestore;

/// <summary>Sees to it that a namespace is isolated before workloads are copied into it. Pure.</summary>
static class CopyTarget
{
    /// <summary>The copy gets none of the original's exceptions.</summary>
    public static Namespace Isolated(Namespace copy)
    {
        var annotations = copy
            .Metadata.Annotations.Where(each =>
                !each.Key.StartsWith(NamespaceIsolation.Prefix, StringComparison.Ordinal)
            )
            .ToDictionary();
        return (copy with { Metadata = copy.Metadata with { Annotations = annotations } }).WithLevel(
            IsolationLevel.Full
        );
    }

    /// <summary>The existing namespace that these steps would start pods in, unless its isolation has been decided.</summary>
    public static Namespace? Undecided(ClusterState state, string target, IEnumerable<RestoreStep> steps) =>
        state.Find<Namespace>(Namespace.KindName, "", target) is { } home
        && NamespaceIsolation.Read(home, NamespaceIsolation.LevelAnnotation) is null
        && NamespaceIsolation.Of(home) == IsolationLevel.None
        && steps.Any(step => step.Operations.Count > 0 && WorkloadTraits.PodSpecOf(step.Object) is not null)
            ? home
            : null;

    /// <summary>Null if isolating the namespace cuts nothing off.</summary>
    public static string? Problem(ClusterState state, Namespace home) =>
        state
            .Objects.Keys.SelectMany(kind => state.In<Resource>(kind, home.Name))
            .Any(each => each is not Pod pod ? WorkloadTraits.PodSpecOf(each) is not null : !pod.IsTerminal())
            ? $"namespace {home.Name} has workloads of its own, which the copy's isolation would cut off; choose a new namespace, "
                + $"or decide first with `orch isolation enforce {home.Name}` or `orch isolation lift {home.Name}`"
            : null;
}
