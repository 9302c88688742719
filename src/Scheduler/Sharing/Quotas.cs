using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;

namespace Orchestrator.Scheduler.Sharing;

/// <summary>
/// Charges the pods that count against a quota from when they are placed. Admission has charged the others.
/// </summary>
sealed class Quotas(ClusterState state)
{
    readonly QuotaLedger _ledger = new(state);
    readonly HashSet<string> _namespaces =
    [
        .. state.All<ResourceQuota>(ResourceQuota.KindName).Select(each => each.Namespace),
    ];

    /// <summary>What keeps the pod from being placed; null when nothing does.</summary>
    public string? Exceeded(Pod pod) => IsLimited(pod) ? _ledger.Rejection(null, Placed(pod)) : null;

    public void Take(Pod pod)
    {
        if (IsLimited(pod))
            _ledger.Charge(null, Placed(pod));
    }

    public void Release(Pod pod)
    {
        if (IsLimited(pod))
            _ledger.Charge(Placed(pod), null);
    }

    bool IsLimited(Pod pod) => _namespaces.Contains(pod.Namespace) && QuotaUsage.IsChargedWhenPlaced(pod);

    static Pod Placed(Pod pod) => pod with { Spec = pod.Spec with { NodeName = "any" } };
}
