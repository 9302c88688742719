using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.StatefulSets;

namespace Orchestrator.Reconcile.Tests.StatefulSets;

/// <summary>A rollout of a database, whose old pods may be unready for a moment because a new one has just left them.</summary>
public sealed class RolloutTests
{
    [Fact]
    public void An_old_pod_that_served_is_not_taken_down_because_it_is_unready_for_a_moment() => Assert.Empty(Deleted(Old(0), Old(1, unreadySince: 1)));

    [Fact]
    public void One_that_stays_unready_is_not_waited_for_without_end() => Assert.Equal(["db-1"], Deleted(Old(0), Old(1, unreadySince: 3)));

    [Fact]
    public void One_that_never_served_is_not_waited_for() => Assert.Equal(["db-1"], Deleted(Old(0), Old(1, unreadySince: 60)));

    [Fact]
    public void One_whose_container_has_just_crashed_gets_its_restart_and_not_a_revision_that_may_be_bad()
    {
        var crashed = Old(1, unreadySince: 1);
        Assert.Empty(Deleted(Old(0), crashed with { Status = crashed.Status with { ContainerStatuses = [new ContainerStatus { Name = "main", State = new ContainerState { Waiting = new WaitingState { Reason = "CrashLoopBackOff" } } }] } }));
    }

    [Fact]
    public void Of_a_great_many_pods_only_some_are_made_in_one_step()
    {
        var set = Set(new PodTemplate()) with { Spec = new StatefulSetSpec { Replicas = 1_000_000_000, PodManagementPolicy = PodManagementPolicy.Parallel } };
        Assert.InRange(StatefulSetReconciler.Reconcile(Given.State(set), set, Given.Now, new Ids(1)).Operations.Count, 100, 1000);
    }

    /// <summary>The names of the pods that a set of three deletes whose third is being made anew of the second revision.</summary>
    static IEnumerable<string> Deleted(params Pod[] old)
    {
        var before = Set(new PodTemplate());
        var first = StatefulSetReconciler.Reconcile(Given.State(before), before, Given.Now, new Ids(1)).Operations.OfType<Create>().Select(create => create.Resource).OfType<ControllerRevision>().Single();
        var set = Set(new PodTemplate { Spec = new PodSpec { Containers = [new Container { Name = "main", Image = "main:2" }] } }) with { Status = new StatefulSetStatus { CurrentRevision = first.Name } };
        var pods = old.Select(pod => pod with { Metadata = pod.Metadata with { Labels = new Dictionary<string, string> { [ControllerRevision.Label] = first.Name } } });
        return StatefulSetReconciler.Reconcile(Given.State([set, first, .. pods]), set, Given.Now, new Ids(2)).Operations.OfType<Delete>().Select(delete => delete.Key.Name);
    }

    static StatefulSet Set(PodTemplate template) => new()
    {
        Metadata = new ObjectMeta { Name = "db", Namespace = "default", Uid = "db" },
        Spec = new StatefulSetSpec { Replicas = 3, Template = template },
    };

    static Pod Old(int number, int? unreadySince = null) => Given.Pod($"db-{number}", (StatefulSet.KindName, "db"), unreadySince is null ? 50 : null, unreadySince ?? 60);
}
