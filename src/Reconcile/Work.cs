using System.Net;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Csi;
using Orchestrator.Reconcile.DaemonSets;
using Orchestrator.Reconcile.Dependencies;
using Orchestrator.Reconcile.Deployments;
using Orchestrator.Reconcile.Evictions;
using Orchestrator.Reconcile.Garbage;
using Orchestrator.Reconcile.Jobs;
using Orchestrator.Reconcile.Policies;
using Orchestrator.Reconcile.Quotas;
using Orchestrator.Reconcile.ReplicaSets;
using Orchestrator.Reconcile.Routes;
using Orchestrator.Reconcile.Services;
using Orchestrator.Reconcile.StatefulSets;
using Orchestrator.Reconcile.Volumes;

namespace Orchestrator.Reconcile;

/// <summary>Which reconciler looks at what. The leader's loop and the simulation both go by it.</summary>
public readonly record struct Work(Controller Controller, string Namespace, string Name)
{
    static readonly Work Cidrs = new(Controller.NodeCidrs, "", "");
    static readonly Work Evictions = new(Controller.Evictions, "", "");
    static readonly Work Taints = new(Controller.Taints, "", "");
    static readonly Work Ingresses = new(Controller.Ingresses, "", "");
    static readonly Work Gateways = new(Controller.Gateways, "", "");
    static readonly Work Balanced = new(Controller.LoadBalancers, "", "");
    static readonly Work ExternalIps = new(Controller.ExternalIps, "", "");
    static readonly Work Misplaced = new(Controller.MisplacedPods, "", "");
    static readonly Work Volumes = new(Controller.Volumes, "", "");

    /// <summary>Set for <see cref="Controller.Garbage"/>.</summary>
    GarbageTask? Garbage { get; init; }

    /// <summary>Everything there is to look at, for the start.</summary>
    public static IEnumerable<Work> All(ClusterState state) => [.. AllButGarbage(state), .. GarbageTask.All(state).Select(Collecting)];

    static IEnumerable<Work> AllButGarbage(ClusterState state) =>
    [
        .. state.All<Deployment>(Deployment.KindName).Select(each => new Work(Controller.Deployments, each.Namespace, each.Name)),
        .. state.All<ReplicaSet>(ReplicaSet.KindName).Select(each => new Work(Controller.ReplicaSets, each.Namespace, each.Name)),
        .. Each(state, ReplicationController.KindName, Controller.ReplicationControllers),
        .. state.All<StatefulSet>(StatefulSet.KindName).Select(each => new Work(Controller.StatefulSets, each.Namespace, each.Name)),
        .. state.All<DaemonSet>(DaemonSet.KindName).Select(each => new Work(Controller.DaemonSets, each.Namespace, each.Name)),
        .. state.All<Job>(Job.KindName).Select(each => new Work(Controller.Jobs, each.Namespace, each.Name)),
        .. state.All<CronJob>(CronJob.KindName).Select(each => new Work(Controller.CronJobs, each.Namespace, each.Name)),
        .. state.All<PersistentVolumeClaim>(PersistentVolumeClaim.KindName).Select(each => new Work(Controller.Claims, each.Namespace, each.Name)),
        .. state.All<Service>(Service.KindName).Select(each => new Work(Controller.Endpoints, each.Namespace, each.Name)),
        .. Policies(state, static _ => true),
        .. DependencyReconciler.Waiting(state).Select(pod => Waiting(pod.Namespace)).Distinct(),
        .. Adoption.Namespaces(state).Select(name => new Work(Controller.Adoption, name, "")),
        .. Each(state, ResourceQuota.KindName, Controller.Quotas),
        .. Each(state, PodDisruptionBudget.KindName, Controller.Budgets),
        .. StorageWork.All(state),
        Cidrs,
        Evictions,
        Taints,
        Ingresses,
        Gateways,
        Balanced,
        Volumes,
        ExternalIps,
        Misplaced,
    ];

    /// <summary>What a change of one object may have an effect on.</summary>
    public static IEnumerable<Work> Concerned(Change change, ClusterState state)
    {
        var resource = (change.After ?? change.Before)!; // a change has at least one side
        foreach (var task in GarbageTask.Concerned(change, state)) yield return Collecting(task);
        if (change is { Before.Metadata: var earlier, After.Metadata: var later } && !ReferenceEquals(earlier.OwnerReferences, later.OwnerReferences)
            && earlier.Controller() is { } former && former.Uid != later.Controller()?.Uid && ControllerOf(former.Kind) is { } bereft)
            yield return new Work(bereft, resource.Namespace, former.Name); // it has one object less
        if (resource is Deployment or ReplicaSet or StatefulSet or DaemonSet or Job or EndpointSlice or Pod) yield return Waiting(resource.Namespace); // pods may wait for it
        if (resource is IpAddressPool || (resource is Service exposed
            && (ExternalIpReconciler.Concerns(exposed) || exposed.Spec.Type == ServiceType.LoadBalancer)))
            yield return ExternalIps;
        foreach (var work in StorageWork.Concerned(change, state)) yield return work;
        foreach (var work in Nodes.SilentNodeWork.Concerned(change, state)) yield return work;
        if (Nodes.MisplacedPods.Concerns(change)) yield return Misplaced;
        if (Adoption.Concerns(change)) yield return new Work(Controller.Adoption, resource.Namespace, "");
        foreach (var quota in QuotaReconciler.Concerned(change, state)) yield return Of(Controller.Quotas, quota);
        foreach (var budget in BudgetReconciler.Concerned(change, state)) yield return Of(Controller.Budgets, budget);
        if (ControllerSwitches.Concerns(change)) yield return Balanced;
        foreach (var routes in RouteAdmission.Concerns(change, state) ? (Work[])[Ingresses, Gateways] : []) yield return routes;
        if (change.Key == ControllerSwitches.Key || change.Key.Kind is Crds.StorageName or RouteRestrictions.BackendTlsPolicy
            or GrpcRoutes.StorageName or ReferenceGrants.Kind or GatewayClasses.Kind) yield return Gateways;
        switch (resource)
        {
            case Model.Meta.Namespace when change is not { Before: { } had, After: { Metadata.DeletionTimestamp: null } has } || !had.Metadata.Labels.ToHashSet().SetEquals(has.Metadata.Labels):
                yield return Gateways; // its labels open gateways
                foreach (var policy in Policies(state, static _ => true)) yield return policy; // its labels choose pods
                break;
            case Deployment:
                yield return new Work(Controller.Deployments, resource.Namespace, resource.Name);
                break;
            case ReplicaSet:
                yield return new Work(Controller.ReplicaSets, resource.Namespace, resource.Name);
                if (resource.Metadata.Controller() is { Kind: Deployment.KindName } deployment) yield return new Work(Controller.Deployments, resource.Namespace, deployment.Name);
                break;
            case ReplicationController:
                yield return Of(Controller.ReplicationControllers, resource);
                break;
            case StatefulSet:
                yield return new Work(Controller.StatefulSets, resource.Namespace, resource.Name);
                break;
            case DaemonSet:
                yield return new Work(Controller.DaemonSets, resource.Namespace, resource.Name);
                break;
            case ControllerRevision when resource.Metadata.Controller() is { } owning && ControllerOf(owning.Kind) is { } controller:
                yield return new Work(controller, resource.Namespace, owning.Name);
                break;
            case Record when resource.Name.StartsWith(ClusterVersion.RecordPrefix, StringComparison.Ordinal): // a server may have been upgraded or downgraded
                foreach (var each in AllButGarbage(state).Where(each => each.Controller is Controller.Deployments or Controller.StatefulSets or Controller.DaemonSets or Controller.Endpoints
                    or Controller.ReplicaSets or Controller.ReplicationControllers or Controller.CronJobs or Controller.Quotas or Controller.Budgets)) yield return each;
                foreach (var each in (Work[])[Ingresses, Gateways, Balanced]) yield return each; // or have another virtual IP
                break;
            case Record when change.Key == ClusterCopy.Key:
                foreach (var each in Each(state, CronJob.KindName, Controller.CronJobs).Concat([Ingresses, Gateways, Balanced])) yield return each;
                break;
            case Record when change.Key == Nodes.NetworkMember.RecordKey:
                yield return Cidrs;
                break;
            case Record when ImagePlatforms.DependsOn(change.Key):
                foreach (var each in Each(state, DaemonSet.KindName, Controller.DaemonSets)) yield return each;
                break;
            case Job:
                yield return new Work(Controller.Jobs, resource.Namespace, resource.Name);
                if (resource.Metadata.Controller() is { Kind: CronJob.KindName } maker) yield return new Work(Controller.CronJobs, resource.Namespace, maker.Name);
                break;
            case CronJob:
                yield return new Work(Controller.CronJobs, resource.Namespace, resource.Name);
                break;
            case Pod pod:
                if (ControllerOf(pod.Metadata.Controller()?.Kind) is { } kept) yield return new Work(kept, pod.Namespace, pod.Metadata.Controller()!.Name); // it has one
                if (change.After is null && StatefulSetReconciler.WaitingFor(state, pod) is { } blocked)
                    yield return Of(Controller.StatefulSets, blocked);
                if (Eviction.IsAsked(pod)) yield return Evictions;
                if (pod.Spec.NodeName is { } on && state.Find<Node>(Node.KindName, "", on) is { } home && TaintReconciler.Expels(home)) yield return Taints;
                if (pod.Spec.NodeName is not null)
                    foreach (var claim in pod.Claims()) yield return new Work(Controller.Claims, claim.Namespace, claim.Name);
                foreach (var over in Over(state, pod)) yield return over; // whether pods crash is no part of their set's status
                if (IsElsewhere(change.Before as Pod, change.After as Pod))
                    foreach (var policy in Policies(state, each => NetworkPolicyReconciler.Concerns(state, each, pod) || (change.Before is Pod was && NetworkPolicyReconciler.Concerns(state, each, was)))) yield return policy;
                foreach (var service in state.In<Service>(Service.KindName, resource.Namespace).Where(service => service.Chooses(pod) || (change.Before is Pod was && service.Chooses(was))))
                    yield return new Work(Controller.Endpoints, service.Namespace, service.Name);
                break;
            case NetworkPolicy:
                yield return new Work(Controller.NetworkPolicies, resource.Namespace, resource.Name);
                break;
            case Ingress:
            case Unstructured when change.Key.Kind == IngressClasses.Kind:
                yield return Ingresses;
                yield return Gateways; // its restrictions may block HTTPRoutes
                break;
            case Gateway or HttpRoute:
                yield return Gateways;
                break;
            case IpAddressPool:
                yield return Balanced;
                break;
            case Service:
                yield return Ingresses;
                yield return Gateways;
                if (HasPools(state)) yield return Balanced;
                yield return new Work(Controller.Endpoints, resource.Namespace, resource.Name);
                break;
            case EndpointSlice { Service: { } owner }:
                if (KubernetesService.Keys.Contains(new(Service.KindName, resource.Namespace, owner)))
                    foreach (var policy in Policies(state, each => each.Spec.Egress.Count > 0)) yield return policy;
                if (HasPools(state)) yield return Balanced;
                yield return new Work(Controller.Endpoints, resource.Namespace, owner);
                break;
            case Unstructured when change.Key.Kind == EndpointsReconciler.KindName && change.Author != nameof(Controller.Endpoints):
                yield return new Work(Controller.Endpoints, resource.Namespace, resource.Name);
                break;
            case PersistentVolumeClaim:
                yield return new Work(Controller.Claims, resource.Namespace, resource.Name);
                yield return Volumes;
                if (change.After is null)
                    foreach (var waiting in state.In<StatefulSet>(StatefulSet.KindName, resource.Namespace)) yield return new Work(Controller.StatefulSets, waiting.Namespace, waiting.Name); // a pod may wait for a new one
                break;
            case PersistentVolume or StorageClass:
                foreach (var claim in state.All<PersistentVolumeClaim>(PersistentVolumeClaim.KindName).Where(each => (each.Spec.VolumeName ?? resource.Name) == resource.Name))
                    yield return new Work(Controller.Claims, claim.Namespace, claim.Name);
                if (resource is PersistentVolume { Spec.ClaimRef: { Uid: null } reserved }) yield return new Work(Controller.Claims, reserved.Namespace, reserved.Name);
                yield return Volumes;
                break;
            case Secret when change.Key == RevisionKey.Key:
                foreach (var each in AllButGarbage(state).Where(each => each.Controller is Controller.Deployments or Controller.StatefulSets or Controller.DaemonSets)) yield return each;
                break;
            case ConfigMap or Secret:
                if (resource is Secret { Type: SecretTypes.Tls } || state.In<Ingress>(Ingress.KindName, resource.Namespace).Any())
                {
                    yield return Ingresses;
                    yield return Gateways;
                }

                foreach (var each in Referring(state, resource).Concat(Over(state, resource))) yield return each;
                break;
            case LimitRange:
                foreach (var each in AllButGarbage(state).Where(each => each.Namespace == resource.Namespace && each.Controller is Controller.ReplicaSets or Controller.StatefulSets or Controller.DaemonSets or Controller.Jobs
                    or Controller.ReplicationControllers)) yield return each;
                break;
            case Node node:
                yield return Cidrs;
                if (change.Before is Node away && RestoreEpoch.IsBeforeRestore(state, away.Status.SessionEpoch)) // new volumes may have waited for it
                    foreach (var claim in Each(state, PersistentVolumeClaim.KindName, Controller.Claims)) yield return claim;
                foreach (var job in JobPods.WaitingFor(state, change)) yield return Of(Controller.Jobs, job);
                foreach (var service in EndpointHints.Concerned(state, change))
                    yield return Of(Controller.Endpoints, service);
                if (TaintReconciler.Expels(node)) yield return Taints;
                yield return Ingresses;
                yield return Gateways;
                if (HasPools(state)) yield return Balanced;
                foreach (var daemons in state.All<DaemonSet>(DaemonSet.KindName)) yield return new Work(Controller.DaemonSets, daemons.Namespace, daemons.Name);
                break;
        }
    }

    /// <summary>
    /// Whether one look may serve several changes of this kind: what pods have come to moves the numbers of their ReplicaSet and Deployment, and a hundred that start together
    /// would have both written a hundred times. What is wanted, made, deleted or has ended is not gathered.
    /// </summary>
    public bool CanGather(Change change) => Controller is Controller.Quotas or Controller.Budgets
        ? change.Key.Kind is not (ResourceQuota.KindName or PodDisruptionBudget.KindName)
        : IsProgress(change);

    /// <summary>Whether it had better wait a moment. The status of routes takes a pass over all of them, which must not compete with the one that serves them.</summary>
    public bool CanWait(Change change) => Controller == Controller.Ingresses && change.Key.Kind == Ingress.KindName;

    bool IsProgress(Change change) => Controller is Controller.ReplicaSets or Controller.Deployments && change switch
    {
        { Before: Pod was, After: Pod pod } => ReferenceEquals(was.Spec, pod.Spec) && IsSameButNewer(was, pod) && !pod.IsTerminal(),
        { Before: ReplicaSet was, After: ReplicaSet set } => ReferenceEquals(was.Spec, set.Spec) && IsSameButNewer(was, set),
        { Before: Deployment was, After: Deployment deployment } => ReferenceEquals(was.Spec, deployment.Spec) && IsSameButNewer(was, deployment),
        _ => false,
    };

    // A new status leaves the parts of the metadata the very same objects.
    static bool IsSameButNewer(Resource was, Resource now) => was.Metadata.Unversioned() == now.Metadata.Unversioned();

    static bool HasPools(ClusterState state) => state.All<IpAddressPool>(IpAddressPool.KindName).Any();

    static Work Of(Controller controller, Resource resource) => new(controller, resource.Namespace, resource.Name);

    static IEnumerable<Work> Each(ClusterState state, string kind, Controller controller) =>
        state.All<Resource>(kind).Select(each => Of(controller, each));

    static Work Collecting(GarbageTask task) => new(Controller.Garbage, "", "") { Garbage = task };

    static Work Waiting(string @namespace) => new(Controller.Dependencies, @namespace, "");

    static Controller? ControllerOf(string? kind) => kind switch
    {
        Deployment.KindName => Controller.Deployments,
        ReplicaSet.KindName => Controller.ReplicaSets,
        ReplicationController.KindName => Controller.ReplicationControllers,
        StatefulSet.KindName => Controller.StatefulSets,
        DaemonSet.KindName => Controller.DaemonSets,
        Job.KindName => Controller.Jobs,
        CronJob.KindName => Controller.CronJobs,
        _ => null,
    };

    static IEnumerable<Work> Policies(ClusterState state, Func<NetworkPolicy, bool> which) =>
        state.All<NetworkPolicy>(NetworkPolicy.KindName).Where(which).Select(each => new Work(Controller.NetworkPolicies, each.Namespace, each.Name));

    /// <summary>Whether something changed of what policies see of a pod.</summary>
    static bool IsElsewhere(Pod? before, Pod? after) => before?.Status.PodIp != after?.Status.PodIp || before?.IsTerminal() != after?.IsTerminal()
        || (before is not null && after is not null && !ReferenceEquals(before.Metadata.Labels, after.Metadata.Labels) && !before.Metadata.Labels.ToHashSet().SetEquals(after.Metadata.Labels));

    /// <summary>The deployment whose ReplicaSet has made an object, if there is one.</summary>
    static IEnumerable<Work> Over(ClusterState state, Resource made) =>
        made.Metadata.Controller() is { Kind: ReplicaSet.KindName } set && state.Find<ReplicaSet>(ReplicaSet.KindName, made.Namespace, set.Name)?.Metadata.Controller() is { Kind: Deployment.KindName } over
            ? [new Work(Controller.Deployments, made.Namespace, over.Name)]
            : [];

    /// <summary>Whose pods refer to a ConfigMap or Secret.</summary>
    static IEnumerable<Work> Referring(ClusterState state, Resource content)
    {
        foreach (var each in state.In<Deployment>(Deployment.KindName, content.Namespace).Where(each => Refers(each.Spec.Template))) yield return new Work(Controller.Deployments, each.Namespace, each.Name);
        foreach (var each in state.In<StatefulSet>(StatefulSet.KindName, content.Namespace).Where(each => Refers(each.Spec.Template))) yield return new Work(Controller.StatefulSets, each.Namespace, each.Name);
        foreach (var each in state.In<DaemonSet>(DaemonSet.KindName, content.Namespace).Where(each => Refers(each.Spec.Template))) yield return new Work(Controller.DaemonSets, each.Namespace, each.Name);

        bool Refers(PodTemplate template) => template.Spec.References(content.Namespace).Contains(content.Key);
    }

    /// <summary>Lets the reconciler look.</summary>
    /// <param name="nodeLease">How long a node may be silent.</param>
    /// <param name="pods">The cluster's range of pods' addresses.</param>
    /// <param name="ipv6">How those of IPv6 follow from them; null in a cluster of IPv4 alone.</param>
    public Plan Decide(ClusterState state, DateTimeOffset now, Ids ids, TimeSpan nodeLease, IPNetwork pods, Ipv6Plan? ipv6 = null, TimeRebase? rebase = null) =>
        Reconcile(state, now, ids, nodeLease, pods, ipv6, rebase).WithoutRepeatedDeletes(state);

    Plan Reconcile(ClusterState state, DateTimeOffset now, Ids ids, TimeSpan nodeLease, IPNetwork pods, Ipv6Plan? ipv6, TimeRebase? rebase) => Controller switch
    {
        Controller.Deployments => OfOwner<Deployment>(state, Deployment.KindName, now, ids, deployment => DeploymentReconciler.Reconcile(state, DeploymentObservation.Rebased(deployment, rebase), now, ids)),
        Controller.ReplicaSets => OfOwner<ReplicaSet>(state, ReplicaSet.KindName, now, ids, set => ReplicaSetReconciler.Reconcile(state, set, now, ids)),
        Controller.StatefulSets => OfOwner<StatefulSet>(state, StatefulSet.KindName, now, ids, set => StatefulSetReconciler.Reconcile(state, set, now, ids)),
        Controller.DaemonSets => OfOwner<DaemonSet>(state, DaemonSet.KindName, now, ids, set => DaemonSetReconciler.Reconcile(state, set, now, ids)),
        Controller.Jobs => OfOwner<Job>(state, Job.KindName, now, ids, job => JobReconciler.Reconcile(state, job, now, ids, rebase)),
        Controller.CronJobs => OfOwner<CronJob>(state, CronJob.KindName, now, ids, cron => CronJobReconciler.Reconcile(state, cron, now, ids)),
        Controller.Endpoints => OfOwner<Service>(state, Service.KindName, now, ids, service => EndpointSliceReconciler.Reconcile(state, service, now, ids)),
        Controller.NetworkPolicies => state.Find<NetworkPolicy>(NetworkPolicy.KindName, Namespace, Name) is { } policy ? NetworkPolicyReconciler.Reconcile(state, policy) : Plan.Nothing,
        Controller.Claims => state.Find<PersistentVolumeClaim>(PersistentVolumeClaim.KindName, Namespace, Name)
            is { } claim
            ? ExternalClaims.Reconcile(state, claim, now) ?? ClaimReconciler.Reconcile(state, claim) : Plan.Nothing,
        Controller.Attachments => Attachments.Reconcile(state, Name, now, nodeLease, ids, rebase),
        Controller.EphemeralClaims => state.Find<Pod>(Pod.KindName, Namespace, Name) is { } pod
            ? EphemeralClaims.Reconcile(state, pod, ids) : Plan.Nothing,
        Controller.Dependencies => DependencyReconciler.Reconcile(state, Namespace, now),
        Controller.Ingresses => IngressReconciler.Reconcile(state, now),
        Controller.Gateways => GatewayReconciler.Reconcile(state, now),
        Controller.LoadBalancers => ControllerSwitches.IsOn(state, ControllerSwitches.MetalLb) ? LoadBalancerReconciler.Reconcile(state, ipv6) : LoadBalancerHandover.Reconcile(state, now),
        Controller.Volumes => ClaimReconciler.Phases(state),
        Controller.Evictions => EvictionReconciler.Reconcile(state, now),
        Controller.Taints => Nodes.NodeDates.Repair(state, now) ?? TaintReconciler.Reconcile(state, now, rebase),
        Controller.NodeCidrs => Nodes.NodeCidrs.Reconcile(state, pods, ipv6),
        Controller.ReplicationControllers => OfOwner<ReplicationController>(state, ReplicationController.KindName, now, ids,
            each => ReplicaSetReconciler.Reconcile(state, ReplicaOwner.Of(each), now, ids)),
        Controller.ExternalIps => ExternalIpReconciler.Reconcile(state, pods, ipv6, now),
        Controller.MisplacedPods => Nodes.MisplacedPods.Reconcile(state),
        Controller.Adoption => Adoption.Reconcile(state, Namespace, now),
        Controller.Quotas => QuotaReconciler.Reconcile(state, Namespace, Name),
        Controller.Budgets => BudgetReconciler.Reconcile(state, Namespace, Name, now),
        Controller.Garbage when Garbage is RemovedNodePods removed => (removed with { Rebase = rebase }).Reconcile(state, now, nodeLease),
        Controller.Garbage => Garbage?.Reconcile(state, now, nodeLease) ?? Plan.Nothing,
    };

    Plan OfOwner<T>(ClusterState state, string kind, DateTimeOffset now, Ids ids, Func<T, Plan> reconcile)
        where T : Resource => state.Find<T>(kind, Namespace, Name) switch
        {
            null => Plan.Nothing,
            { Metadata.DeletionTimestamp: null } owner => LegacyWorkloads.Migrate(state, owner, now, ids) ?? Adoption.Around(state, owner, () => reconcile(owner), now),
            var owner => reconcile(owner).ForDeleted(owner),
        };

    public override string ToString() => Garbage is { } task ? $"{Controller} {task.Subject}" : Name.Length == 0 ? $"{Controller} {Namespace}".TrimEnd() : $"{Controller} {Namespace}/{Name}";
}

public enum Controller
{
    Deployments,
    ReplicaSets,
    StatefulSets,
    DaemonSets,
    Jobs,
    CronJobs,
    Endpoints,
    NetworkPolicies,
    NodeCidrs,
    Evictions,
    Taints,
    Claims,
    Attachments,
    EphemeralClaims,
    Dependencies,
    Ingresses,
    Gateways,
    LoadBalancers,
    Volumes,
    Garbage,
    ReplicationControllers,
    Adoption,
    Quotas,
    Budgets,
    ExternalIps,
    MisplacedPods,
}
