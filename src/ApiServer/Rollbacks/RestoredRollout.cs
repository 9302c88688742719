using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile;

namespace Orchestrator.ApiServer.Rollbacks;

/// <summary>
/// What a recreated workload needs if its rollout was unfinished. Its template may be one that never worked, and a
/// paused Deployment creates no ReplicaSet. Pure.
/// </summary>
/// <param name="Dependents">For <see cref="Admission.WriteStep.Dependents"/>.</param>
public sealed record RestoredRollout(IReadOnlyList<Resource> Dependents, IReadOnlyList<string> Warnings)
{
    /// <param name="mayRestore">Whether the caller may get a ReplicaSet or ConfigMap of that time back.</param>
    /// <param name="pin">Pins the images of a ReplicaSet.</param>
    public static RestoredRollout Of(
        Resource workload,
        ClusterState then,
        ClusterState now,
        Func<Resource, bool> mayRestore,
        Func<Resource, Resource> pin,
        Func<string> newUid
    )
    {
        var sets = workload is Deployment deployment ? UnfinishedRevisions(then, deployment) : [];
        if (sets.Count == 0)
            return IsUpdating(workload) ? TemplateOnly(workload) : new([], []);
        var copies = sets.ToDictionary(
            set => set.Key,
            set => then.ControlledBy<ConfigMap>(ConfigMap.KindName, set).ToList()
        );
        List<Resource> needed = [.. sets, .. copies.Values.SelectMany(each => each)];
        if (sets.TrueForAll(set => now.Find(set.Key) is { Metadata: { OwnerReferences: [], DeletionTimestamp: null } }))
            return new([], []); // orphans, which it adopts
        if (!needed.TrueForAll(each => mayRestore(each) && now.Find(each.Key) is null))
            return TemplateOnly(workload);

        List<Resource> dependents = [];
        foreach (var set in sets)
        {
            var restored = Rollback.Anew(pin(set), newUid(), default);
            dependents.Add(restored);
            dependents.AddRange(
                copies[set.Key]
                    .Select(copy => Rollback.Anew(copy, newUid(), default).WithOwners([Owners.ReferenceTo(restored)]))
            );
        }

        var revisions = string.Join(", ", sets.Select(RolloutAnnotations.RevisionOf));
        return new(
            dependents,
            [$"{workload.Key}: its rollout was unfinished then, and is restored at that stage (revisions {revisions})"]
        );
    }

    static RestoredRollout TemplateOnly(Resource workload) =>
        new(
            [],
            [
                $"{workload.Key}: its rollout was unfinished then, and its earlier revision is not restored; "
                    + (
                        workload is Deployment { Spec.Paused: true }
                            ? "it has no pods until you resume it"
                            : "if the new template fails, go back to a time before the rollout"
                    ),
            ]
        );

    /// <summary>The newest revision, those with pods, and the fallback. Empty if the template alone gives the same.</summary>
    static List<ReplicaSet> UnfinishedRevisions(ClusterState then, Deployment deployment)
    {
        var all = then.ControlledBy<ReplicaSet>(ReplicaSet.KindName, deployment)
            .OrderBy(RolloutAnnotations.RevisionOf)
            .ToList();
        var fallback = all.FindLast(set => set.Metadata.Annotations.ContainsKey(RolloutAnnotations.Completed));
        var inUse = all.FindAll(set => set.Spec.Replicas != 0 || set.Key == fallback?.Key || set.Key == all[^1].Key);
        var isObserved = deployment.Status.ObservedGeneration == deployment.Metadata.Generation;
        return inUse.Count > 1 || deployment.Spec.Paused || !isObserved ? inUse : [];
    }

    // Only their pods tell which revision ran where, and pods are not restored.
    static bool IsUpdating(Resource workload) =>
        workload switch
        {
            StatefulSet { Status: var status } => status.CurrentRevision != status.UpdateRevision,
            DaemonSet { Status: var status } => status.UpdatedNumberScheduled < status.CurrentNumberScheduled,
            _ => false,
        };
}
