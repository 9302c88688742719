using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Dependencies;

/// <summary>Lets the pods of a namespace go to the scheduler that have waited for others to be there; the rest say what they wait for.</summary>
public static class DependencyReconciler
{
    public static Plan Reconcile(ClusterState state, string @namespace, DateTimeOffset now)
    {
        var operations = new List<Operation>();
        var because = new List<string>();
        var noted = new HashSet<ResourceKey>();
        foreach (var pod in Waiting(state).Where(pod => pod.Namespace == @namespace))
        {
            var revision = RevisionOf(state, pod);
            var met = revision?.Metadata.Annotations.ContainsKey(Model.Pods.Dependencies.Met) == true;
            var unmet = met ? [] : Model.Pods.Dependencies.Unmet(state, pod);
            if (unmet.Count == 0)
            {
                if (revision is not null && !met && noted.Add(revision.Key))
                    operations.Add(new Update(revision with { Metadata = revision.Metadata with { Annotations = new Dictionary<string, string>(revision.Metadata.Annotations) { [Model.Pods.Dependencies.Met] = "true" } } }));
                operations.Add(new Update(pod with { Spec = pod.Spec with { SchedulingGates = [.. pod.Spec.SchedulingGates.Where(gate => gate.Name != Model.Pods.Dependencies.Gate)] } }));
                because.Add($"the dependencies of {pod.Name} are met");
                continue;
            }

            var condition = new Condition { Type = PodConditions.PodScheduled, Status = ConditionStatus.False, Reason = "SchedulingGated", Message = $"waits: {string.Join(", ", unmet)}", LastTransitionTime = now };
            if (pod.Status.Conditions.Find(PodConditions.PodScheduled)?.Message == condition.Message) continue;
            operations.Add(new UpdateStatus(pod with { Status = pod.Status with { Conditions = pod.Status.Conditions.With(condition) } }));
        }

        return operations.Count == 0 ? Plan.Nothing : new Plan(operations, string.Join("; ", because));
    }

    static Resource? RevisionOf(ClusterState state, Pod pod) => pod.Metadata.Controller() switch
    {
        { Kind: ReplicaSet.KindName } set => state.Find<ReplicaSet>(ReplicaSet.KindName, pod.Namespace, set.Name),
        not null when TemplateRevisions.NameOn(pod) is { } name => state.Find<ControllerRevision>(ControllerRevision.KindName, pod.Namespace, name),
        _ => null,
    };

    /// <summary>The pods that are held back for others.</summary>
    public static IEnumerable<Pod> Waiting(ClusterState state) => state.UnboundPods(Model.Pods.Dependencies.Gate).Where(Waits);

    /// <summary>Whether a pod is held back for others.</summary>
    public static bool Waits(Pod pod) => pod.Spec.NodeName is null && !pod.IsBeingDeleted() && pod.Spec.SchedulingGates.Any(gate => gate.Name == Model.Pods.Dependencies.Gate);
}
