using System.Globalization;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Deployments;
using Orchestrator.Reconcile.Jobs;

namespace Orchestrator.Reconcile;

/// <summary>Workloads adopt the orphans that their selector matches, and release what it no longer matches.</summary>
static class Adoption
{
    /// <summary>With "false", no workload adopts the object.</summary>
    public const string Annotation = "orchestrator/adopt";

    static readonly string[] OwnerKinds =
    [
        Deployment.KindName,
        ReplicaSet.KindName,
        ReplicationController.KindName,
        StatefulSet.KindName,
        DaemonSet.KindName,
        Job.KindName,
    ];

    /// <summary>Revisions come before their pods, which would otherwise look outdated.</summary>
    static readonly string[] DependentKinds = [ReplicaSet.KindName, ControllerRevision.KindName, Pod.KindName];

    /// <summary>What controllers add to a template's labels.</summary>
    static readonly string[] GeneratedLabels =
    [
        TemplateHash.Label,
        ControllerRevision.Label,
        StatefulSet.PodNameLabel,
        StatefulSet.PodIndexLabel,
        Job.IndexKey,
    ];

    /// <summary>A legacy workload waits for its migration, which exempts the orphans that it has lived beside.</summary>
    public static bool Adopts(Resource owner) =>
        owner is ReplicationController || (!owner.IsLegacy() && OwnerKinds.Contains(owner.Kind));

    /// <summary>The namespaces in which an orphan may find an owner.</summary>
    public static IEnumerable<string> Namespaces(ClusterState state) =>
        OwnerKinds.SelectMany(state.All<Resource>).Where(Adopts).Select(each => each.Namespace).Distinct();

    /// <summary>Whether a change may have brought an orphan and an owner together.</summary>
    public static bool Concerns(Change change) =>
        change.After is { } after
        && (
            (Adopts(after) && change.Before?.Metadata.Generation != after.Metadata.Generation)
            || (
                after is Pod or ReplicaSet or ControllerRevision
                && IsOrphan(after)
                && !(ReferenceEquals(change.Before?.Metadata.Labels, after.Metadata.Labels) && IsOrphan(change.Before))
            )
        );

    /// <summary>Gives each orphan of a namespace to the first workload that wants it.</summary>
    public static Plan Reconcile(ClusterState state, string @namespace, DateTimeOffset now)
    {
        var owners = OwnerKinds
            .SelectMany(kind => state.In<Resource>(kind, @namespace))
            .Where(owner => Adopts(owner) && owner.Metadata.DeletionTimestamp is null);
        return Adopt(state, @namespace, [.. owners], now);
    }

    /// <summary>The owner's plan, unless it must first release something, or can adopt instead of creating.</summary>
    public static Plan Around(ClusterState state, Resource owner, Func<Plan> reconcile, DateTimeOffset now)
    {
        if (Release(state, owner, now) is { IsEmpty: false } release)
            return release;
        var plan = reconcile();
        return
            Adopts(owner)
            && plan.Operations.Any(each => each is Create)
            && Adopt(state, owner.Namespace, [owner], now) is { IsEmpty: false } adoption
            ? adoption
            : plan;
    }

    /// <summary>
    /// Whether the selector still matches a dependent. Generated labels do not count, or a selector that names one
    /// would release each new object at once.
    /// </summary>
    public static bool Keeps(Resource owner, Resource dependent)
    {
        if (
            !DependentKinds.Contains(dependent.Kind)
            || SelectorOf(owner) is not { } selector
            || selector.Matches(dependent.Metadata.Labels)
        )
            return true;
        var written = WorkloadTraits.TemplateOf(owner)!.Metadata.Labels; // what has a selector has a template
        return ReplicaOwner.From(owner) is null
            && selector.Matches(
                dependent
                    .Metadata.Labels.Where(label => !GeneratedLabels.Contains(label.Key))
                    .Concat(written.Where(label => GeneratedLabels.Contains(label.Key)))
                    .ToDictionary()
            );
    }

    // A ReplicaSet or ReplicationController releases a pod in the plan that replaces it.
    static Plan Release(ClusterState state, Resource owner, DateTimeOffset now) =>
        !Adopts(owner) || ReplicaOwner.From(owner) is not null
            ? Plan.Nothing
            : PlanBatch.Combine(
                from dependent in DependentKinds.SelectMany(kind => state.ControlledBy<Resource>(kind, owner))
                where dependent.Metadata.DeletionTimestamp is null && !Keeps(owner, dependent)
                select new Plan(
                    [new Update(JobTracking.Untracked(dependent.WithoutOwner(owner)))],
                    $"releases {dependent.Key}: the selector no longer matches it"
                ),
                now
            );

    static Plan Adopt(ClusterState state, string @namespace, List<Resource> owners, DateTimeOffset now) =>
        owners.Count == 0
            ? Plan.Nothing
            : PlanBatch.Combine(
                from orphan in DependentKinds.SelectMany(kind => state.In<Resource>(kind, @namespace))
                where IsOrphan(orphan)
                let owner = owners.Find(each => Wants(each, orphan))
                where owner is not null
                let others = orphan.Metadata.OwnerReferences.Where(each => each.Uid != owner.Metadata.Uid)
                select new Plan(
                    [
                        new Expect(owner.Key, owner.Metadata.Revision()),
                        new Update(orphan.WithOwners(others.Append(Owners.ReferenceTo(owner)))),
                    ],
                    $"{owner.Key} adopts {orphan.Key}"
                ),
                now
            );

    public static bool WouldAdopt(Resource owner, Resource other) => IsOrphan(other) && Wants(owner, other);

    public static IEnumerable<Resource> WantedBy(ClusterState state, Resource owner) =>
        DependentKinds
            .SelectMany(kind => state.In<Resource>(kind, owner.Namespace))
            .Where(each => WouldAdopt(owner, each));

    static bool IsOrphan(Resource resource) =>
        resource.Metadata.Controller() is null
        && resource.Metadata.DeletionTimestamp is null
        && resource.Metadata.Annotations.GetValueOrDefault(Annotation) != "false";

    static bool Wants(Resource owner, Resource orphan) =>
        (owner, orphan) switch
        {
            (Deployment, ReplicaSet) or (StatefulSet or DaemonSet, ControllerRevision) or (DaemonSet, Pod) => true,
            (StatefulSet set, Pod pod) => IsMemberName(set, pod.Name),
            (ReplicaSet or ReplicationController or Job, Pod pod) => !pod.IsTerminal(),
            _ => false,
        }
        && SelectorOf(owner) is { IsEmpty: false } selector
        && selector.Matches(orphan.Metadata.Labels);

    static bool IsMemberName(StatefulSet set, string pod) =>
        pod.StartsWith($"{set.Name}-", StringComparison.Ordinal)
        && int.TryParse(pod.AsSpan(set.Name.Length + 1), NumberStyles.None, CultureInfo.InvariantCulture, out _);

    static LabelSelector? SelectorOf(Resource owner) =>
        owner switch
        {
            DaemonSet set => set.Spec.Selector,
            Job job => job.IsManagedExternally() ? null : job.PodSelector(),
            _ => Scale.Of(owner)?.Selector,
        };
}
