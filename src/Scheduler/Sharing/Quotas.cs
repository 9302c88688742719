using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Scheduler.Sharing;

/// <summary>
/// What namespaces may still have placed. A pod counts from when it is placed: so a quota holds for pods that controllers make as well as for those that people write. One that is to go from a lost
/// node, or leaves as soon as it is replaced, counts no more: else its replacement could not come.
/// </summary>
sealed class Quotas
{
    readonly Dictionary<string, List<(string Name, IReadOnlyDictionary<string, Quantity> Hard)>> _quotas = new(StringComparer.Ordinal);
    readonly Dictionary<(string Namespace, string Resource), decimal> _used = [];

    public static Quotas Of(ClusterState state)
    {
        var quotas = new Quotas();
        foreach (var quota in state.All<ResourceQuota>(ResourceQuota.KindName))
        {
            if (!quotas._quotas.TryGetValue(quota.Namespace, out var list)) quotas._quotas[quota.Namespace] = list = [];
            list.Add((quota.Name, quota.Spec.Hard));
        }

        if (quotas._quotas.Count == 0) return quotas;
        foreach (var pod in quotas._quotas.Keys.SelectMany(name => state.In<Pod>(Pod.KindName, name)))
            if (pod.Spec.NodeName is { } node && !pod.IsTerminal() && !IsReplaced(state, pod, node)) quotas.Take(pod);
        return quotas;
    }

    static bool IsReplaced(ClusterState state, Pod pod, string node) => pod.IsBeingDeleted()
        ? state.Find<Node>(Node.KindName, "", node)?.IsReady() != true
        : Eviction.IsAsked(pod) && pod.Metadata.Controller()?.Kind == ReplicaSet.KindName;

    /// <summary>What keeps the pod from being placed, in kube-apiserver's words; null when nothing does.</summary>
    public string? Exceeded(Pod pod)
    {
        if (!_quotas.TryGetValue(pod.Namespace, out var quotas)) return null;
        foreach (var (name, hard) in quotas)
        {
            foreach (var (resource, limit) in hard.OrderBy(each => each.Key, StringComparer.Ordinal))
            {
                if (Unsaid(pod, resource) is { } container) return $"failed quota: {name}: must specify {resource} for: {container.Name}";
                var asked = Asked(pod, resource);
                var used = _used.GetValueOrDefault((pod.Namespace, resource));
                if (asked > 0 && used + asked > limit.Value)
                    return $"exceeded quota: {name}, requested: {resource}={Text(asked)}, used: {resource}={Text(used)}, limited: {resource}={limit}";
            }
        }

        return null;

        // Several "unlimited" ones are more together than a quantity can say.
        string Text(decimal amount) => Quantity.Parse(Math.Min(amount, long.MaxValue).ToString(System.Globalization.CultureInfo.InvariantCulture)).ToString();
    }

    public void Take(Pod pod) => Count(pod, 1);

    public void Release(Pod pod) => Count(pod, -1);

    void Count(Pod pod, int sign)
    {
        if (!_quotas.TryGetValue(pod.Namespace, out var quotas)) return;
        foreach (var resource in quotas.SelectMany(quota => quota.Hard.Keys).Distinct())
            _used[(pod.Namespace, resource)] = _used.GetValueOrDefault((pod.Namespace, resource)) + (sign * Asked(pod, resource));
    }

    /// <summary>A container that does not say how much cpu or memory it takes, and would get past the quota for nothing.</summary>
    static Container? Unsaid(Pod pod, string resource) => Read(resource) is (ResourceNames.Cpu or ResourceNames.Memory, _) and var (name, limits)
        ? pod.Spec.InitContainers.Concat(pod.Spec.Containers).FirstOrDefault(container => !container.Resources.Limits.ContainsKey(name) && (limits || !container.Resources.Requests.ContainsKey(name)))
        : null;

    static decimal Asked(Pod pod, string resource)
    {
        if (resource is "pods" or "count/pods") return 1;
        var (name, limits) = Read(resource);
        decimal Of(Container container) => (limits ? container.Resources.Limits.GetValueOrDefault(name) : container.Resources.RequestOf(name)).Value;
        return pod.Spec.SideBySide().Max(running => running.Sum(Of)) + pod.Spec.Overhead.GetValueOrDefault(name).Value;
    }

    static (string Name, bool Limits) Read(string resource) => resource.StartsWith("limits.", StringComparison.Ordinal)
        ? (resource["limits.".Length..], true)
        : (resource.StartsWith("requests.", StringComparison.Ordinal) ? resource["requests.".Length..] : resource, false);
}
