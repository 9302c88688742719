using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage.Operations;

namespace Orchestrator.Reconcile.Garbage;

/// <summary>
/// Deletes the oldest finished pods or volume operations that no owner collects. It counts by namespace, so that a flood
/// in one evicts nothing of another, and orders by revision, which no clock can upset.
/// </summary>
public sealed record FinishedObjects(string Kind, string Namespace) : GarbageTask
{
    /// <summary>As many as a Job keeps.</summary>
    public const int MaxPods = 1000;

    /// <summary>Of each kind, beside the latest results of each claim.</summary>
    public const int MaxOperations = 100;

    public override string Subject => $"finished {Kind}s in {Namespace}";

    public override Plan Reconcile(ClusterState state, DateTimeOffset now, TimeSpan nodeLease)
    {
        var limit = Kind == Pod.KindName ? MaxPods : MaxOperations;
        var finished = state.In<Resource>(Kind, Namespace).Where(Counts).ToList();
        if (finished.Count <= limit)
            return Plan.Nothing;
        return PlanBatch.Combine(
            finished
                .OrderBy(each => each.Metadata.Revision())
                .SkipLast(limit)
                .ExceptBy(LatestResults(state, finished), each => each.Key)
                .Select(each => new Plan(
                    [new Delete(each.Key, each.Metadata.Uid)],
                    $"{each.Key}: {limit} newer ones have finished"
                )),
            now
        );
    }

    internal static bool Counts(Resource? resource) =>
        resource is { Metadata: { OwnerReferences.Count: 0, DeletionTimestamp: null } }
        && (
            resource is Pod pod
                ? pod.IsTerminal()
                : resource is IVolumeOperation operation && operation.Status.IsFinished()
        );

    // Alerts read a claim's latest backups, and a failed restore keeps pods from starting on an empty volume.
    static IEnumerable<ResourceKey> LatestResults(ClusterState state, List<Resource> finished) =>
        from operation in finished.OfType<IVolumeOperation>()
        where state.Find(operation.ClaimKey()) is not null
        group operation by (
            operation.ClaimKey(),
            operation.Status.Phase,
            (operation as VolumeBackup)?.Spec.Location
        ) into same
        from latest in new[]
        {
            same.MaxBy(each => each.Metadata.Revision()),
            same.MaxBy(each => (each.Status.CompletionTime, each.Metadata.Revision())),
        }
        select latest.Key;
}
