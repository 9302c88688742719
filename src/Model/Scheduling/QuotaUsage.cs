using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Values;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Model.Scheduling;

/// <summary>What objects use of a quota. Source: Kubernetes, "Resource Quotas".</summary>
public static class QuotaUsage
{
    const string Count = "count/",
        Requests = "requests.",
        Limits = "limits.",
        OfClass = ".storageclass.storage.k8s.io/";

    static readonly Quantity One = Quantity.FromCount(1);

    /// <summary>What the namespace uses of each name of the quota.</summary>
    public static SortedDictionary<string, Quantity> Total(ClusterState state, ResourceQuota quota)
    {
        SortedDictionary<string, Quantity> used = new(StringComparer.Ordinal);
        foreach (var name in quota.Spec.Hard.Keys)
        {
            used[name] = KindsOf(state, quota.Namespace, name)
                .SelectMany(kind => state.In<Resource>(kind, quota.Namespace))
                .Where(each => IsCharged(state, each, name) && QuotaScopes.Match(state, quota, each))
                .Aggregate(default(Quantity), (sum, each) => sum + (IsCount(name) ? One : Amount(state, each, name)));
        }

        return used;
    }

    /// <summary>What one object uses of one name of a quota; nothing for null.</summary>
    public static Quantity Of(ClusterState state, ResourceQuota quota, Resource? resource, string name) =>
        resource is not null && IsCharged(state, resource, name) && QuotaScopes.Match(state, quota, resource)
            ? Amount(state, resource, name)
            : default;

    /// <summary>A legacy pod was admitted without a charge, and waits for room in the quota to get a node.</summary>
    public static bool IsChargedWhenPlaced(Pod pod) => pod.IsLegacy();

    /// <summary>What an object takes of a name, whatever its scope and phase.</summary>
    public static Quantity Amount(ClusterState state, Resource resource, string name) =>
        resource switch
        {
            _ when IsCount(name) => IsCountOf(state, resource, name) ? One : default,
            Pod pod when IsOfPods(name) => OfPod(pod.Spec, name),
            Service service => Quantity.FromCount(OfService(service.Spec, name)),
            PersistentVolumeClaim claim => OfClaim(claim.Spec, name),
            _ => default,
        };

    /// <summary>The containers that set no cpu or memory although the name limits it, and so would evade it.</summary>
    public static IEnumerable<string> Unspecified(Pod pod, string name) =>
        Split(name) is (ResourceNames.Cpu or ResourceNames.Memory, _) and var (resource, isLimit)
        && !(pod.Spec.Resources is { } whole && Specifies(whole, resource, isLimit))
            ? pod
                .Spec.InitContainers.Concat(pod.Spec.Containers)
                .Where(each => !Specifies(each.Resources, resource, isLimit))
                .Select(each => each.Name)
            : [];

    /// <summary>Whether the name limits pods or what they request.</summary>
    public static bool IsOfPods(string name) =>
        name is ResourceNames.Pods or "count/pods"
        || Split(name).Resource switch
        {
            ResourceNames.Cpu or ResourceNames.Memory or ResourceNames.EphemeralStorage => true,
            var other when other.StartsWith("hugepages-", StringComparison.Ordinal) => true,
            var other => other.Contains('/') && !IsCount(name) && !IsOfClaims(name),
        };

    public static bool IsOfClaims(string name) =>
        name is "requests.storage" or "persistentvolumeclaims" or "count/persistentvolumeclaims"
        || name.Contains(OfClass, StringComparison.Ordinal);

    public static bool IsKnown(string name) =>
        IsCount(name) || IsOfPods(name) || IsOfClaims(name) || name is "services.nodeports" or "services.loadbalancers";

    static bool Specifies(ResourceRequirements resources, string resource, bool isLimit) =>
        resources.Limits.ContainsKey(resource) || (!isLimit && resources.Requests.ContainsKey(resource));

    static bool IsCount(string name) =>
        name.StartsWith(Count, StringComparison.Ordinal)
        || name
            is "pods"
                or "services"
                or "configmaps"
                or "secrets"
                or "replicationcontrollers"
                or "resourcequotas"
                or "persistentvolumeclaims";

    // Events are not counted upstream either.
    static bool IsCountOf(ClusterState state, Resource resource, string name) =>
        resource.Key.Kind != TransientKinds.Event
        && GroupResources.Of(state, resource.ApiVersion, resource.Kind) == WithoutPrefix(name, Count);

    static IEnumerable<string> KindsOf(ClusterState state, string @namespace, string name) =>
        IsOfPods(name) ? [Pod.KindName]
        : IsOfClaims(name) ? [PersistentVolumeClaim.KindName]
        : !IsCount(name) ? [Service.KindName]
        : state.Objects.Keys.Where(kind =>
            state.In<Resource>(kind, @namespace).FirstOrDefault() is { } any && IsCountOf(state, any, name)
        );

    static bool IsCharged(ClusterState state, Resource resource, string name) =>
        resource switch
        {
            Pod pod when IsChargedWhenPlaced(pod) => pod.Spec.NodeName is not null && IsActive(state, pod),
            Pod pod => name == "count/pods" || IsActive(state, pod),
            _ => true,
        };

    // A pod on a silent node, or one that leaves once it is replaced, must make room for its replacement.
    static bool IsActive(ClusterState state, Pod pod) =>
        !pod.IsTerminal()
        && (
            pod.IsBeingDeleted()
                ? state.Find<Node>(Node.KindName, "", pod.Spec.NodeName ?? "")?.IsReady() == true
                : !(ReplicaOwner.IsReplica(pod) && (Eviction.IsAsked(pod) || IsOnSilentNode(state, pod)))
        );

    static bool IsOnSilentNode(ClusterState state, Pod pod) =>
        pod.Status.Conditions.IsTrue(PodConditions.PodScheduled) // naming a silent node must not evade the quota
        && state.Find<Node>(Node.KindName, "", pod.Spec.NodeName ?? "")?.IsReady() == false;

    static Quantity OfPod(PodSpec spec, string name)
    {
        var (resource, isLimit) = Split(name);
        if (!isLimit)
            return spec.Reserved(resource);
        var limit =
            spec.Resources?.Limits.TryGetValue(resource, out var own) == true
                ? own
                : spec.SideBySide()
                    .Max(running =>
                        running.Aggregate(default(Quantity), (sum, each) =>
                            sum + each.Resources.Limits.GetValueOrDefault(resource)
                        )
                    );
        return limit + spec.Overhead.GetValueOrDefault(resource);
    }

    static int OfService(ServiceSpec spec, string name) =>
        name switch
        {
            "services.loadbalancers" when spec.Type == ServiceType.LoadBalancer => 1,
            "services.nodeports" when spec.IsOnNodes => spec.Ports.Count(port =>
                port.NodePort is not null || spec.AllocatesNodePorts()
            ),
            _ => 0,
        };

    static Quantity OfClaim(PersistentVolumeClaimSpec spec, string name) =>
        WithoutPrefix(name, $"{spec.StorageClassName}{OfClass}") switch
        {
            "requests.storage" => spec.Resources.Requests.GetValueOrDefault(ResourceNames.Storage),
            "persistentvolumeclaims" => One,
            _ => default,
        };

    static (string Resource, bool IsLimit) Split(string name) =>
        name.StartsWith(Limits, StringComparison.Ordinal)
            ? (name[Limits.Length..], true)
            : (WithoutPrefix(name, Requests), false);

    static string WithoutPrefix(string name, string prefix) =>
        name.StartsWith(prefix, StringComparison.Ordinal) ? name[prefix.Length..] : name;
}
