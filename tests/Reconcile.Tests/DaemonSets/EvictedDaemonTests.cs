using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.DaemonSets;

namespace Orchestrator.Reconcile.Tests.DaemonSets;

/// <summary>A node that stays short of disk evicts every pod that it gets.</summary>
public sealed class EvictedDaemonTests
{
    [Fact]
    public void One_that_is_evicted_at_once_is_replaced_after_a_minute()
    {
        DaemonSet set = new() { Metadata = new ObjectMeta { Name = "logs", Namespace = "default", Uid = "logs" } };
        var state = Given.State(set, new Node { Metadata = new ObjectMeta { Name = "n1" } });
        state = Given.After(state, DaemonSetReconciler.Reconcile(state, set, Given.Now, new Ids(1)));
        state = state.With(state.All<Pod>(Pod.KindName).Single() with { Status = new PodStatus { Phase = PodPhase.Failed, Reason = "Evicted" } });

        var soon = DaemonSetReconciler.Reconcile(state, set, Given.Now.AddSeconds(2), new Ids(2));
        Assert.DoesNotContain(soon.Operations, operation => operation is Create or Delete);
        Assert.Equal(Given.Now.AddMinutes(1), soon.NextCheck);
        Assert.Contains(DaemonSetReconciler.Reconcile(state, set, Given.Now.AddMinutes(1), new Ids(3)).Operations, operation => operation is Delete);
    }
}
