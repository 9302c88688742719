using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile;

/// <summary>Bounds a workload's pods that wait for a node, so that a typo in its size can't fill the servers' memory.</summary>
public sealed class PendingPods(ClusterState state, Resource owner, PodTemplate template)
{
    public const int DefaultLimit = 500;

    /// <summary>Of large pods fewer may wait. That also keeps their creation within one transaction.</summary>
    const int MaxBytes = 4 << 20;

    // A PodGroup is placed only when all its members exist. Computed only if pods are missing.
    int Limit =>
        field > 0
            ? field
            : field = int.Max(
                int.Clamp(MaxBytes / ModelJson.Encode(template).Length, 1, DefaultLimit),
                template.Metadata.Labels.GetValueOrDefault(PodGroup.Label) is { } group
                    ? state.Find<PodGroup>(PodGroup.KindName, owner.Namespace, group)?.Spec.MinMember ?? 0
                    : 0
            );

    int _count;
    bool _hasUnschedulable;
    bool _hasDeferred;

    /// <summary>Why pods were deferred; null if none was, or if the scheduler has just not caught up.</summary>
    public string? Refusal =>
        _hasDeferred && _hasUnschedulable
            ? $"{Limit} pods already wait for a node; more are created as those are placed"
            : null;

    /// <summary>Counts those of the owner's pods that wait.</summary>
    public void Add(params IEnumerable<Pod> pods)
    {
        foreach (var pod in pods.Where(IsWaiting))
        {
            _count++;
            _hasUnschedulable |=
                pod.Status.Conditions.Find(PodConditions.PodScheduled)?.Status == ConditionStatus.False;
        }
    }

    /// <returns>How many of the wanted pods may be created now.</returns>
    public int Reserve(int wanted)
    {
        var granted = wanted > 0 ? int.Clamp(Limit - _count, 0, wanted) : 0;
        _count += granted;
        _hasDeferred |= granted < wanted;
        return granted;
    }

    // A template that names its node bypasses the scheduler, so its pods wait until that node starts or rejects them.
    bool IsWaiting(Pod pod) =>
        !pod.IsTerminal()
        && !pod.IsBeingDeleted()
        && (pod.Spec.NodeName is null || (template.Spec.NodeName is not null && pod.Status.Phase == PodPhase.Pending));
}
