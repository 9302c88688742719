using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;
using Orchestrator.Reconcile.Pods;
using Orchestrator.Reconcile.ServiceAccounts;

namespace Orchestrator.Reconcile;

/// <summary>The built-in admission of pods. Reconcilers use it too, to see what their pods will be.</summary>
public static class PodAdmission
{
    /// <summary>
    /// Adds its token, what its priority and runtime classes give it, the gate of its dependencies, and the defaults of
    /// LimitRanges and of its workload. Idempotent.
    /// </summary>
    public static Pod Mutate(ClusterState state, Pod pod)
    {
        var priorities = new Priorities(state.All<PriorityClass>(PriorityClass.KindName));
        pod = RuntimeClassAdmission.Mutate(state, LabelKeys.Merge(PrivilegeEscalation.WithDefault(state, pod)));
        return Limits.Filled(
            Model.Pods.Dependencies.Gated(priorities.Given(TokenMount.Add(state, pod))),
            Limits.Of(state, pod.Namespace)
        );
    }

    /// <summary>The bounds of LimitRanges that the pod breaks, and its conflicts with its RuntimeClass.</summary>
    public static IEnumerable<(string Path, ErrorMessage Message)> Check(ClusterState state, Pod pod) =>
        Limits.Broken(pod.Spec, Limits.Of(state, pod.Namespace)).Concat(RuntimeClassAdmission.Check(state, pod));
}
