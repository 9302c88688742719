using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;

namespace Orchestrator.Model.Scheduling;

/// <summary>Charges the objects of one write, or of one scheduling round, to the quotas of their namespaces.</summary>
public sealed class QuotaLedger(ClusterState state)
{
    readonly Dictionary<ResourceKey, Dictionary<string, Quantity>> _pending = [];
    readonly Dictionary<ResourceKey, SortedDictionary<string, Quantity>> _totals = [];

    /// <summary>Why a quota has no room for the change, as kube-apiserver says it; null if all have.</summary>
    /// <param name="before">Null for a new object.</param>
    public string? Rejection(Resource? before, Resource after)
    {
        foreach (var quota in QuotasOf(after))
        {
            if (before is null && after is Pod pod && Unspecified(quota, pod) is [_, ..] missing)
                return $"failed quota: {quota.Name}: must specify {string.Join("; ", missing)}";
            var exceeded = Increases(quota, before, after)
                .Where(each => Used(quota, each.Name) + each.Amount > quota.Spec.Hard[each.Name])
                .ToList();
            if (exceeded.Count > 0)
                return $"exceeded quota: {quota.Name}, requested: {List(each => each.Amount)}, "
                    + $"used: {List(each => Used(quota, each.Name))}, "
                    + $"limited: {List(each => quota.Spec.Hard[each.Name])}";

            string List(Func<(string Name, Quantity Amount), Quantity> amount) =>
                string.Join(',', exceeded.Select(each => $"{each.Name}={Bounded(amount(each))}"));
        }

        return null;
    }

    /// <summary>Records a change. Null stands for no object.</summary>
    public void Charge(Resource? before, Resource? after)
    {
        foreach (var quota in (after ?? before) is { } resource ? QuotasOf(resource) : [])
        {
            if (!_pending.TryGetValue(quota.Key, out var pending))
                _pending[quota.Key] = pending = [];
            foreach (var name in quota.Spec.Hard.Keys)
                pending[name] = pending.GetValueOrDefault(name) + Difference(quota, before, after, name);
        }
    }

    /// <summary>
    /// Raises the status of each quota that was charged, at the revision that was read. So of two writes that counted
    /// on the same room, one gets a conflict.
    /// </summary>
    public IEnumerable<UpdateStatus> Reservations() =>
        from charged in _pending
        where charged.Value.Values.Any(amount => amount.Value > 0)
        let quota = (ResourceQuota)state.Find(charged.Key)! // it was charged from this state
        select new UpdateStatus(quota with { Status = Raised(quota, charged.Value) });

    /// <summary>The status that the stored objects add up to.</summary>
    public static ResourceQuotaStatus StatusOf(ClusterState state, ResourceQuota quota) =>
        StatusOf(quota, total => total.Value, QuotaUsage.Total(state, quota));

    // Above the stored status too, which may lag: a write that changed nothing would conflict with no other.
    ResourceQuotaStatus Raised(ResourceQuota quota, Dictionary<string, Quantity> pending) =>
        StatusOf(
            quota,
            total => new[] { total.Value, quota.Status.Used.GetValueOrDefault(total.Key) }.Max() + pending[total.Key],
            Total(quota)
        );

    static ResourceQuotaStatus StatusOf(
        ResourceQuota quota,
        Func<KeyValuePair<string, Quantity>, Quantity> used,
        SortedDictionary<string, Quantity> totals
    ) => new() { Hard = quota.Spec.Hard, Used = totals.ToDictionary(each => each.Key, each => Bounded(used(each))) };

    IEnumerable<ResourceQuota> QuotasOf(Resource resource) =>
        resource.Namespace.Length == 0 ? [] : state.In<ResourceQuota>(ResourceQuota.KindName, resource.Namespace);

    List<string> Unspecified(ResourceQuota quota, Pod pod) =>
        (pod.Spec.NodeName is null && QuotaUsage.IsChargedWhenPlaced(pod)) || !QuotaScopes.Match(state, quota, pod)
            ? []
            :
            [
                .. from name in quota.Spec.Hard.Keys.Order(StringComparer.Ordinal)
                let containers = string.Join(',', QuotaUsage.Unspecified(pod, name))
                where containers.Length > 0
                select $"{name} for: {containers}",
            ];

    IEnumerable<(string Name, Quantity Amount)> Increases(ResourceQuota quota, Resource? before, Resource after) =>
        from name in quota.Spec.Hard.Keys.Order(StringComparer.Ordinal)
        let amount = Difference(quota, before, after, name)
        where amount.Value > 0
        select (name, amount);

    Quantity Difference(ResourceQuota quota, Resource? before, Resource? after, string name) =>
        QuotaUsage.Of(state, quota, after, name) - QuotaUsage.Of(state, quota, before, name);

    Quantity Used(ResourceQuota quota, string name) =>
        Total(quota)[name] + (_pending.GetValueOrDefault(quota.Key)?.GetValueOrDefault(name) ?? default);

    SortedDictionary<string, Quantity> Total(ResourceQuota quota) =>
        _totals.TryGetValue(quota.Key, out var total) ? total : _totals[quota.Key] = QuotaUsage.Total(state, quota);

    // Several "unlimited" amounts add up to more than a quantity can be read back from.
    static Quantity Bounded(Quantity amount) =>
        amount.Value > long.MaxValue ? Quantity.FromCount(long.MaxValue) : amount;
}
