using System.Globalization;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Deployments;

namespace Orchestrator.Reconcile;

/// <summary>A workload whose pods are replaced because of a change.</summary>
/// <param name="TemplateChanged">Whether the change edits its pod template.</param>
/// <param name="ChangedConfig">The ConfigMaps and Secrets of which the change edits a key that its pods read.</param>
public sealed record CausedRollout(ResourceKey Workload, bool TemplateChanged, IReadOnlyList<ResourceKey> ChangedConfig)
{
    static readonly string[] RollingKinds = [Deployment.KindName, StatefulSet.KindName, DaemonSet.KindName];

    /// <summary>The rollouts that these operations start or resume, found as the controllers will find them.</summary>
    public static IReadOnlyList<CausedRollout> By(
        ClusterState before,
        IReadOnlyList<Operation> operations,
        DateTimeOffset now
    )
    {
        var written = operations.Select(WrittenBy).OfType<Resource>().ToList();
        if (!written.Exists(each => each is ConfigMap or Secret || RollingKinds.Contains(each.Kind)))
            return [];
        var keys = written.Select(resource => resource.Key).ToHashSet();
        var configured = written.Where(each => each is ConfigMap or Secret).Select(each => each.Namespace).ToHashSet();
        var affected = RollingKinds
            .SelectMany(before.All<Resource>)
            .Where(each =>
                keys.Contains(each.Key)
                || (
                    configured.Contains(each.Namespace)
                    && TemplateOf(each).Spec.References(each.Namespace).Any(keys.Contains)
                )
            )
            .ToList();
        if (affected.Count == 0)
            return [];

        var command = new Command($"rollouts-{before.Revision}", now, "rollouts") { Operations = operations };
        var after = StateMachine.Apply(before, command).Next;
        return
        [
            .. from old in affected
            let workload = after.Find(old.Key)
            where
                workload is not null
                && Pending(after, workload) is { } pending
                && !Covers(Pending(before, old), pending)
            select new CausedRollout(
                old.Key,
                !CanonicalTemplate.Same(TemplateOf(old), TemplateOf(workload)),
                ChangedSources(before, after, workload)
            ),
        ];
    }

    /// <summary>The revision that a workload is heading for, and the pods that it replaces on the way.</summary>
    sealed record Replacement(string Hash, HashSet<string> Pods);

    static bool Covers(Replacement? underWay, Replacement wanted) =>
        underWay?.Hash == wanted.Hash && wanted.Pods.IsSubsetOf(underWay.Pods);

    static Replacement? Pending(ClusterState state, Resource workload)
    {
        var kind = workload is Deployment ? ReplicaSet.KindName : ControllerRevision.KindName;
        var revisions = state.ControlledBy<Resource>(kind, workload).ToList();
        var hash = new ContentRevision(state, workload, TemplateOf(workload), revisions).Hash;
        var pods = (workload is Deployment ? revisions : [workload])
            .SelectMany(owner => state.ControlledBy<Pod>(Pod.KindName, owner))
            .Where(pod => !pod.IsTerminal() && !pod.IsBeingDeleted() && IsReplaced(pod))
            .Select(pod => pod.Name)
            .ToHashSet();
        return pods.Count == 0 ? null : new Replacement(hash, pods);

        bool IsReplaced(Pod pod) =>
            workload switch
            {
                Deployment { Spec: { Paused: false, Replicas: not 0 } } => revisions.Exists(set =>
                    pod.IsControlledBy(set) && TemplateHash.On((ReplicaSet)set) != hash
                ),
                StatefulSet { Spec.UpdateStrategy.Type: UpdateStrategyType.RollingUpdate } set => IsOutdated(pod)
                    && IsInRollingRange(set, pod),
                DaemonSet { Spec.UpdateStrategy.Type: UpdateStrategyType.RollingUpdate } => IsOutdated(pod),
                _ => false,
            };

        bool IsOutdated(Pod pod) =>
            pod.IsControlledBy(workload) && TemplateRevisions.NameOn(pod) != $"{workload.Name}-{hash}";
    }

    static bool IsInRollingRange(StatefulSet set, Pod pod)
    {
        if (
            !int.TryParse(pod.Name.AsSpan(pod.Name.LastIndexOf('-') + 1), CultureInfo.InvariantCulture, out var ordinal)
        )
            return false;
        var index = ordinal - (set.Spec.Ordinals?.Start ?? 0);
        return index >= (set.Spec.UpdateStrategy.RollingUpdate?.Partition ?? 0) && index < (set.Spec.Replicas ?? 1);
    }

    static List<ResourceKey> ChangedSources(ClusterState before, ClusterState after, Resource workload) =>
        [
            .. from use in ConfigUse.In(TemplateOf(workload).Spec, workload.Namespace)
            where RolloutAnnotations.RollsOnConfigChange(workload)
            group use by use.Source into uses
            where ConfigDigest.Of(before, workload.Namespace, uses) != ConfigDigest.Of(after, workload.Namespace, uses)
            orderby uses.Key
            select uses.Key,
        ];

    static Resource? WrittenBy(Operation operation) =>
        (operation as Create)?.Resource ?? (operation as Update)?.Resource;

    static PodTemplate TemplateOf(Resource workload) =>
        workload switch
        {
            Deployment deployment => deployment.Spec.Template,
            StatefulSet set => set.Spec.Template,
            _ => ((DaemonSet)workload).Spec.Template,
        };
}
