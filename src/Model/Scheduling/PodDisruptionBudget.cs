using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;
using Orchestrator.Model.Values;

namespace Orchestrator.Model.Scheduling;

/// <summary>How many of an application's pods may be taken down at a time on purpose. Source: Kubernetes policy/v1 PodDisruptionBudget.</summary>
public sealed record PodDisruptionBudget() : Resource<PodDisruptionBudgetSpec, PodDisruptionBudgetStatus>("policy/v1", KindName)
{
    public const string KindName = "PodDisruptionBudget";

    /// <summary>How many of the matching pods must stay ready.</summary>
    /// <param name="expected">How many pods there should be.</param>
    public int DesiredHealthy(int expected) => Spec.MinAvailable is { } min
        ? min.CountOf(expected, roundUp: true) ?? expected
        : Spec.MaxUnavailable is { } max ? expected - (max.CountOf(expected, roundUp: true) ?? 0) : 0;

    public bool Covers(Pods.Pod pod) =>
        Namespace == pod.Namespace && Spec.Selector is { } selector && selector.Matches(pod.Metadata.Labels);
}

public sealed record PodDisruptionBudgetSpec : Extensible
{
    public LabelSelector? Selector { get; init; }

    /// <summary>A count or a percentage; not together with maxUnavailable.</summary>
    public IntOrString? MinAvailable { get; init; }

    public IntOrString? MaxUnavailable { get; init; }

    /// <summary>When pods that run and are not ready may go; null for IfHealthyBudget.</summary>
    public UnhealthyPodEvictionPolicy? UnhealthyPodEvictionPolicy { get; init; }
}

public enum UnhealthyPodEvictionPolicy
{
    /// <summary>While enough others are ready.</summary>
    IfHealthyBudget,

    /// <summary>Always.</summary>
    AlwaysAllow,
}

/// <summary>The numbers are null until they are first observed.</summary>
public sealed record PodDisruptionBudgetStatus : Extensible
{
    public const string DisruptionAllowed = "DisruptionAllowed";

    public long? ObservedGeneration { get; init; }

    /// <summary>Pods that a client is about to evict, by name, and since when. They do not count as healthy.</summary>
    public IReadOnlyDictionary<string, DateTimeOffset>? DisruptedPods { get; init; }

    public int? DisruptionsAllowed { get; init; }

    public int? CurrentHealthy { get; init; }

    public int? DesiredHealthy { get; init; }

    public int? ExpectedPods { get; init; }

    public IReadOnlyList<Condition> Conditions { get; init => field = value ?? []; } = [];
}
