using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;
using Orchestrator.Model.Values;

namespace Orchestrator.Model.Scheduling;

/// <summary>How many of an application's pods may be taken down at a time on purpose. Source: Kubernetes policy/v1 PodDisruptionBudget.</summary>
public sealed record PodDisruptionBudget() : Resource<PodDisruptionBudgetSpec, PodDisruptionBudgetStatus>("policy/v1", KindName)
{
    public const string KindName = "PodDisruptionBudget";

    /// <summary>How many more of the matching pods may go, by the spec and the pods as they are; less than 0 while some are missing already.</summary>
    /// <param name="expected">How many pods there should be.</param>
    /// <param name="healthy">How many of them are ready and stay.</param>
    public int Allowed(int expected, int healthy)
    {
        var needed = Spec.MinAvailable is { } min
            ? min.CountOf(expected, roundUp: true) ?? expected
            : Spec.MaxUnavailable is { } max ? expected - (max.CountOf(expected, roundUp: true) ?? 0) : 0;
        return healthy - needed;
    }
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

public sealed record PodDisruptionBudgetStatus : Extensible;
