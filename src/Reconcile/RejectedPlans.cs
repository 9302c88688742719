using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.DaemonSets;

namespace Orchestrator.Reconcile;

/// <summary>What a workload's plan needs from admission, and what is left of the plan if admission rejects it.</summary>
public static class RejectedPlans
{
    /// <summary>Whether it creates an object from a user's template.</summary>
    public static bool NeedsAdmission(Operation operation) =>
        operation is Create { Resource: Pod or PersistentVolumeClaim or Job };

    /// <summary>Null unless the work is that of an existing workload.</summary>
    public static Resource? WorkloadOf(Work work, ClusterState state)
    {
        var kind = work.Controller switch
        {
            Controller.Deployments => Deployment.KindName,
            Controller.ReplicaSets => ReplicaSet.KindName,
            Controller.ReplicationControllers => ReplicationController.KindName,
            Controller.StatefulSets => StatefulSet.KindName,
            Controller.DaemonSets => DaemonSet.KindName,
            Controller.Jobs => Job.KindName,
            Controller.CronJobs => CronJob.KindName,
            Controller.EphemeralClaims => Pod.KindName,
            _ => null,
        };
        return kind is null ? null : state.Find(new ResourceKey(kind, work.Namespace, work.Name));
    }

    /// <summary>A pod that will replace running pods which the plan deletes first; null if there is none.</summary>
    /// <param name="decide">The workload's next plan in a state.</param>
    public static Pod? Replacement(
        ClusterState state,
        Resource workload,
        Plan plan,
        Func<ClusterState, Plan> decide,
        Ids ids
    )
    {
        if (workload is Deployment deployment)
            return
                plan.Operations.Any(each => Held(state, deployment, each) is not null)
                && Target(state, deployment, plan) is { Status.Replicas: 0 } set
                ? NewPods.Of(state, set.Spec.Template, set, $"{set.Name}-{ids.Ending()}", ids)
                : null;
        if (
            workload is not (StatefulSet or DaemonSet)
            || plan.Operations.OfType<Delete>().Where(each => IsRunning(state, each)).ToList() is not [_, ..] deletes
        )
            return null;
        // If the workload only shrinks, it wants no more pods once these are gone.
        var after = NewPodsOf(decide(deletes.Aggregate(state, (rest, delete) => rest.Without(delete.Key))));
        return after.Count > NewPodsOf(plan).Count ? after[^1] : null;
    }

    /// <summary>The plan without the removal of running pods, whose replacements would be rejected.</summary>
    public static Plan KeepRunning(ClusterState state, Resource workload, Plan plan) =>
        plan with
        {
            Operations = workload is Deployment deployment
                ?
                [
                    .. plan
                        .Operations.Select(each => Held(state, deployment, each) ?? each)
                        .Where(each =>
                            each is not Update update
                            || !ModelJson.Same(update.Resource, state.Find(update.Resource.Key))
                        ),
                ]
                : [.. plan.Operations.Where(each => each is not Delete delete || !IsRunning(state, delete))],
        };

    /// <summary>The plan without a rejected create and those after it, and with a status that does not count on them.</summary>
    /// <param name="rejected">The index of that operation.</param>
    public static Plan WithoutCreates(Resource workload, Plan plan, int rejected, string reason, DateTimeOffset now)
    {
        // The rest of the plan would record the run or rollout as started, and may stop the one before.
        if (workload is CronJob or Deployment)
            return plan with { Operations = [] };
        var kept = plan.Operations.Where((each, i) => i < rejected || !NeedsAdmission(each)).ToList();
        var dropped = plan.Operations.Count - kept.Count;
        var planned = kept.OfType<UpdateStatus>().FirstOrDefault(each => each.Resource.Key == workload.Key);
        var observed = (planned?.Resource ?? workload) switch
        {
            Job job => job with { Status = job.Status with { Active = Math.Max(0, job.Status.Active - dropped) } },
            var each when (ReplicaOwner.From(each), ReplicaOwner.From(workload)) is ({ } set, { } stored) =>
                set.WithStatus(
                    set.Status with
                    {
                        Conditions = stored.Status.Conditions.WithCreateFailure(reason, now),
                    }
                ),
            var other => other,
        };
        kept.RemoveAll(each => ReferenceEquals(each, planned));
        return plan with
        {
            Operations = observed.SameStatusAs(workload) ? kept : [.. kept, new UpdateStatus(observed)],
        };
    }

    /// <summary>
    /// The plan without the creates that a quota has no room for, and with the room reserved for the rest.
    /// </summary>
    public static (Plan Plan, string? Rejection) WithinQuota(
        ClusterState state,
        Resource workload,
        Plan plan,
        DateTimeOffset now
    )
    {
        if (!state.In<ResourceQuota>(ResourceQuota.KindName, workload.Namespace).Any())
            return (plan, null);
        var ledger = new QuotaLedger(state);
        string? rejection = null;
        foreach (var (index, operation) in plan.Operations.Index())
        {
            // A pod keeps its room until it has stopped.
            if (
                operation is Delete delete
                && state.Find(delete.Key) is (not Pod and { Metadata.Finalizers: [] }) and var removed
            )
                ledger.Charge(removed, null);
            if (
                operation is not Create { Resource: var created }
                || !(NeedsAdmission(operation) || created is ReplicaSet)
            )
                continue;
            if (ledger.Rejection(null, created) is { } reason)
            {
                rejection = $"{GroupResources.Of(state, created.ApiVersion, created.Kind)} are forbidden: {reason}";
                plan = WithoutCreates(workload, plan, index, rejection, now);
                break;
            }

            ledger.Charge(null, created);
        }

        return (
            plan.IsEmpty ? plan : plan with { Operations = [.. plan.Operations, .. ledger.Reservations()] },
            rejection
        );
    }

    /// <summary>Whether the workload would take a mutated object for another's or an outdated one, and so create it again without end.</summary>
    public static bool IsDisowned(Resource workload, Resource planned, Resource mutated) =>
        mutated.Metadata.Controller()?.Uid != planned.Metadata.Controller()?.Uid
        || mutated.Metadata.Labels.GetValueOrDefault(ControllerRevision.Label)
            != planned.Metadata.Labels.GetValueOrDefault(ControllerRevision.Label)
        || (
            (workload is ReplicaSet || Adoption.Adopts(workload))
            && Adoption.Keeps(workload, planned)
            && !Adoption.Keeps(workload, mutated)
        )
        || (workload is DaemonSet && (planned, mutated) is (Pod before, Pod after) && NodeOf(before) != NodeOf(after));

    static string? NodeOf(Pod pod) => pod.Spec.NodeName ?? DaemonPods.NodeOf(pod.Spec);

    static List<Pod> NewPodsOf(Plan plan) =>
        [.. plan.Operations.OfType<Create>().Select(each => each.Resource).OfType<Pod>()];

    static bool IsRunning(ClusterState state, Delete delete) =>
        state.Find(delete.Key) is Pod { Status.Phase: PodPhase.Running };

    /// <summary>The ReplicaSet that the Deployment rolls out to, after the plan.</summary>
    static ReplicaSet? Target(ClusterState state, Deployment deployment, Plan plan) =>
        plan
            .Operations.Select(each => (each as Create)?.Resource ?? (each as Update)?.Resource)
            .OfType<ReplicaSet>()
            .UnionBy(state.ControlledBy<ReplicaSet>(ReplicaSet.KindName, deployment), set => set.Name)
            .Where(set => !set.Metadata.Annotations.ContainsKey(RolloutAnnotations.Failed))
            .MaxBy(RolloutAnnotations.RevisionOf);

    /// <summary>If the operation scales a ReplicaSet with pods below what the Deployment wants: the same without that.</summary>
    static Update? Held(ClusterState state, Deployment deployment, Operation operation) =>
        operation is Update { Resource: ReplicaSet next }
        && state.Find(next.Key) is ReplicaSet { Status.Replicas: > 0 } live
        && Math.Min(live.Spec.Replicas ?? 1, deployment.Spec.Replicas ?? 1) is var kept
        && next.Spec.Replicas < kept
            ? new Update(next with { Spec = next.Spec with { Replicas = kept } })
            : null;
}
