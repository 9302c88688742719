using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Volumes.Moves;

namespace Orchestrator.Volumes.PartialRestore;

/// <summary>
/// Chooses the nodes of restored volumes. Their pods do not exist yet, so those of the backup stand in for them, and
/// claims that a pod uses together get one node. Pure.
/// </summary>
sealed class ClaimPlacement(BackupView view, string target)
{
    readonly Dictionary<string, string> _chosen = [];
    readonly ClusterState _then = WithIdleWorkloads(view.Then, view.Selection.Namespace);
    ClusterState _now = view.Now;

    /// <summary>The claims that a workload names, or that its claim templates produced.</summary>
    public static IEnumerable<PersistentVolumeClaim> ClaimsOf(ClusterState state, Resource workload) =>
        (WorkloadTraits.PodSpecOf(workload)?.Claims(workload.Namespace) ?? [])
            .Select(state.Find)
            .OfType<PersistentVolumeClaim>()
            .Concat(ByOrdinal(state, workload).SelectMany(claims => claims));

    /// <summary>Null if no node is available.</summary>
    public string? NodeFor(PersistentVolumeClaim saved)
    {
        var group = ClaimGroup.Of(_then, saved.Key);
        var names = group.Select(each => each.Name).ToList();
        var restores = _now.In<VolumeRestore>(VolumeRestore.KindName, target)
            .Where(each => names.Contains(each.Spec.ClaimName))
            .ToList();
        var taken = names
            .Select(name =>
                _chosen.GetValueOrDefault(name)
                ?? _now.Find<PersistentVolumeClaim>(PersistentVolumeClaim.KindName, target, name)?.NodeName()
            )
            .Concat(restores.Where(each => each.IsActive()).Select(each => each.Spec.Node))
            .FirstOrDefault(each => each is not null);
        if (taken is not null)
            return taken;

        // The original's node had room and suited the pods. A retry avoids a node where it failed, perhaps for lack of space.
        var failed = restores
            .Where(each => each.Status.Phase == VolumeOperationPhase.Failed)
            .Select(each => each.Spec.Node)
            .ToHashSet();
        var pods = ClaimGroup.PodsOf(_then, saved.Namespace, names).Select(InTarget).ToList();
        Func<string, bool>[] exclusions =
        [
            each => each != saved.NodeName() || failed.Contains(each),
            failed.Contains,
            _ => false,
        ];
        if ((Choose(pods) ?? Choose([])) is not { } node)
            return null;
        _now = pods.Aggregate(_now, (state, pod) => state.With(pod with { Spec = pod.Spec with { NodeName = node } }));
        return _chosen[saved.Name] = node;

        string? Choose(IReadOnlyList<Pod> users) =>
            exclusions
                .Select(isExcluded => VolumeTargets.Choose(_now, group, users, isExcluded).Node)
                .FirstOrDefault(each => each is not null);
    }

    Pod InTarget(Pod pod) =>
        pod.Namespace == target ? pod : (Pod)NamespaceCopy.Of(pod, pod.Namespace, target, _ => { });

    static IEnumerable<IGrouping<string, PersistentVolumeClaim>> ByOrdinal(ClusterState state, Resource workload) =>
        from template in (workload as StatefulSet)?.Spec.VolumeClaimTemplates ?? []
        from claim in state.In<PersistentVolumeClaim>(PersistentVolumeClaim.KindName, workload.Namespace)
        let prefix = $"{template.Metadata.Name}-{workload.Name}-"
        where claim.Name.TrimEnd([.. "0123456789"]) == prefix
        group claim by claim.Name[prefix.Length..];

    /// <summary>Adds a pod for each set of claims that had none, such as those of a CronJob.</summary>
    static ClusterState WithIdleWorkloads(ClusterState then, string @namespace) =>
        (
            from kind in (string[])[Deployment.KindName, StatefulSet.KindName, CronJob.KindName]
            from workload in then.In<Resource>(kind, @namespace)
            let spec = WorkloadTraits.PodSpecOf(workload) ?? new()
            from own in ByOrdinal(then, workload).Select(claims => claims.Select(each => each.Name)).DefaultIfEmpty([])
            let names = own.Concat(spec.Claims(@namespace).Select(key => key.Name)).ToList()
            where names.Exists(name => ClaimGroup.PodsOf(then, @namespace, [name]).Count == 0)
            select new Pod
            {
                Metadata = new() { Namespace = @namespace, Name = $"{workload.Key}/{names[0]}" },
                Spec = spec with
                {
                    Volumes =
                    [
                        .. names.Select(name => new Volume
                        {
                            Name = name,
                            PersistentVolumeClaim = new() { ClaimName = name },
                        }),
                    ],
                },
            }
        ).Aggregate(then, (state, pod) => state.With(pod));
}
