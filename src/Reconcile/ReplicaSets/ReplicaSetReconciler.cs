using Orchestrator.Model;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Csi;
using Orchestrator.Reconcile.Evictions;

namespace Orchestrator.Reconcile.ReplicaSets;

/// <summary>Keeps the number of living pods of a ReplicaSet or ReplicationController, and deletes ended ones.</summary>
public static class ReplicaSetReconciler
{
    /// <summary>Pods created in one step, so that one command stays small.</summary>
    const int BatchSize = 250;

    /// <summary>On a pod: those with a lower number are scaled in first.</summary>
    const string DeletionCost = "controller.kubernetes.io/pod-deletion-cost";

    public static Plan Reconcile(ClusterState state, ReplicaSet set, DateTimeOffset now, Ids ids) =>
        Reconcile(state, ReplicaOwner.Of(set), now, ids);

    public static Plan Reconcile(ClusterState state, ReplicaOwner set, DateTimeOffset now, Ids ids)
    {
        var owner = set.Resource;
        var controlled = state.ControlledBy<Pod>(Pod.KindName, owner).ToLookup(pod => IsTakenOut(set, pod));
        var pods = controlled[false].ToList();
        var living = pods.Where(pod => !pod.IsTerminal() && !pod.IsBeingDeleted()).ToList();
        var wanted = set.Spec.Replicas ?? 1;
        var operations = new List<Operation>();
        var because = new List<string>();

        foreach (var pod in controlled[true])
        {
            operations.Add(new Update(pod.WithoutOwner(owner)));
            because.Add($"{pod.Name} is released: its labels no longer match");
        }

        // Pods that are asked to leave are replaced before they go, by Evictions.
        var staying = living.Where(pod => !Eviction.IsAsked(pod) || !Replacement.ComesFirst(state, set, pod)).ToList();
        var substitutes = new Substitutes(state, staying, set.Spec.MinReadySeconds, now);
        staying = substitutes.Originals;
        PendingPods pending = new(state, owner, set.Spec.Template);
        pending.Add(staying);
        var missing = Math.Min(BatchSize, pending.Reserve(wanted - staying.Count));
        var refusal = missing > 0 || substitutes.Uncovered.Count > 0 ? NewPods.Refusal(set.Spec.Template, Limits.Of(state, owner.Namespace)) : null;
        for (var i = 0; i < missing && refusal is null; i++)
            operations.Add(new Create(NewPods.Of(state, PinnedImages.TemplateOf(state, set), owner, NewName(), ids)));
        if (missing > 0) because.Add($"{staying.Count} of {wanted} pods: {(refusal is null ? $"creates {missing}" : refusal)}");

        var surplus = staying.Count - wanted;
        if (surplus > 0)
        {
            foreach (var pod in LeastUsefulFirst(staying).Take(Math.Min(BatchSize, surplus))) operations.Add(new Delete(pod.Key, pod.Metadata.Uid));
            because.Add($"{staying.Count} of {wanted} pods: deletes {surplus}");
        }
        else
        {
            foreach (var original in substitutes.Uncovered.Take(refusal is null ? BatchSize - missing : 0))
            {
                operations.Add(new Create(NewPods.Of(state, PinnedImages.TemplateOf(state, set), owner, NewName(), ids).Annotated((Substitution.Annotation, original.Name))));
                because.Add($"creates a substitute for {original.Name} on silent node {original.Spec.NodeName}");
            }

            foreach (var pod in substitutes.Surplus.Take(BatchSize))
            {
                operations.Add(new Delete(pod.Key, pod.Metadata.Uid));
                because.Add($"{pod.Name} is surplus after a node's return");
            }
        }

        foreach (var pod in pods.Where(pod => pod.IsTerminal() && !pod.IsBeingDeleted()))
        {
            operations.Add(new Delete(pod.Key, pod.Metadata.Uid));
            because.Add($"{pod.Name} has ended: {pod.Status.Reason ?? pod.Status.Phase.ToString()}");
        }

        living.RemoveAll(pod => substitutes.Uncounted.Contains(pod.Name));
        var status = Observed(set, living, now, out var nextCheck) with { Conditions = set.Status.Conditions.WithCreateFailure(refusal ?? pending.Refusal, now) };
        nextCheck = new[] { nextCheck, substitutes.NextCheck }.Min();
        if (!ModelJson.Same(status, set.Status)) operations.Add(new UpdateStatus(set.WithStatus(status)));
        return operations.Count == 0 && nextCheck is null ? Plan.Nothing : new Plan(operations, string.Join("; ", because), nextCheck);

        string NewName() => $"{owner.Name}-{ids.Ending()}";
    }

    /// <summary>Somebody has given the pod other labels, to look at it or to keep it: it runs on by itself.</summary>
    static bool IsTakenOut(ReplicaOwner set, Pod pod) => !set.Spec.Selector.Matches(pod.Metadata.Labels) && !pod.IsTerminal() && !pod.IsBeingDeleted();

    // Not placed, then not running, then not ready, then the cheapest, then those that leave most others on their node,
    // so that what stays is spread; then the youngest; the name decides last.
    static IEnumerable<Pod> LeastUsefulFirst(List<Pod> living)
    {
        var others = living.GroupBy(pod => pod.Spec.NodeName).SelectMany(node => YoungestFirst(LeastReadyFirst(node)).Reverse().Index()).ToDictionary(each => each.Item.Name, each => each.Index, StringComparer.Ordinal);
        return YoungestFirst(LeastReadyFirst(living).ThenByDescending(pod => others[pod.Name]));
    }

    static IOrderedEnumerable<Pod> LeastReadyFirst(IEnumerable<Pod> pods) =>
        pods.OrderBy(pod => pod.Spec.NodeName is not null).ThenBy(pod => pod.Status.Phase == PodPhase.Running).ThenBy(pod => pod.IsReady())
            .ThenBy(CostOf);

    static int CostOf(Pod pod) =>
        int.TryParse(pod.Metadata.Annotations.GetValueOrDefault(DeletionCost), out var cost) ? cost : 0;

    static IOrderedEnumerable<Pod> YoungestFirst(IOrderedEnumerable<Pod> pods) => pods.ThenByDescending(pod => pod.Metadata.CreationTimestamp).ThenBy(pod => pod.Name, StringComparer.Ordinal);

    static ReplicaSetStatus Observed(ReplicaOwner set, List<Pod> living, DateTimeOffset now, out DateTimeOffset? nextCheck)
    {
        var ready = living.Where(pod => pod.IsReady()).ToList();
        nextCheck = ready.NextAvailable(set.Spec.MinReadySeconds, now);
        return new ReplicaSetStatus
        {
            Replicas = living.Count,
            FullyLabeledReplicas = living.Count(pod => set.Spec.Template.Metadata.Labels.All(label => pod.Metadata.Labels.GetValueOrDefault(label.Key) == label.Value)),
            ReadyReplicas = ready.Count,
            AvailableReplicas = ready.Count(pod => pod.IsAvailable(set.Spec.MinReadySeconds, now)),
            ObservedGeneration = set.Resource.Metadata.Generation,
        };
    }
}
