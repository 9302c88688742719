using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Evictions;

namespace Orchestrator.Reconcile.Tests.Evictions;

/// <summary>A budget is of what there should be, not of what is left at the moment.</summary>
public sealed class BudgetTests
{
    [Fact]
    public void Of_a_statefulset_that_may_miss_one_pod_only_one_goes_at_a_time()
    {
        var asked = Going(StatefulSet.KindName, Eviction.Ask(Pod(0, StatefulSet.KindName), Given.Now), Eviction.Ask(Pod(1, StatefulSet.KindName), Given.Now), Pod(2, StatefulSet.KindName));
        Assert.Single(asked);
    }

    [Fact]
    public void While_a_pod_of_it_is_missing_none_goes() =>
        Assert.Empty(Going(StatefulSet.KindName, Eviction.Ask(Pod(1, StatefulSet.KindName), Given.Now), Pod(2, StatefulSet.KindName)));

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public void One_that_runs_and_is_not_ready_stays_while_too_many_others_are_not(bool othersAreReady, int going) => Assert.Equal(going, Going(
        StatefulSet.KindName,
        Eviction.Ask(Pod(0, StatefulSet.KindName, ready: false), Given.Now), Pod(1, StatefulSet.KindName, othersAreReady), Pod(2, StatefulSet.KindName)).Count);

    [Fact]
    public void Of_a_deployment_its_own_number_counts_also_while_it_is_rolled_out()
    {
        var owned = new ObjectMeta { Namespace = "default", OwnerReferences = [new OwnerReference { ApiVersion = "apps/v1", Kind = Deployment.KindName, Name = "web", Uid = "web", Controller = true }] };
        var state = Given.State(
            new Deployment { Metadata = new ObjectMeta { Name = "web", Namespace = "default", Uid = "web" }, Spec = new DeploymentSpec { Replicas = 3 } },
            new ReplicaSet { Metadata = owned with { Name = "old", Uid = "old" }, Spec = new ReplicaSetSpec { Replicas = 3 } },
            new ReplicaSet { Metadata = owned with { Name = "new", Uid = "new" }, Spec = new ReplicaSetSpec { Replicas = 1 } },
            Budget);
        Pod[] pods = [.. Enumerable.Range(0, 4).Select(i => Given.Pod($"web-{i}", (ReplicaSet.KindName, i < 3 ? "old" : "new")))];
        var budgets = Budgets.Of(pods.Aggregate(state, (each, pod) => each.With(pod)));
        Assert.True(budgets.Allow(pods[..2])); // two of three stay
        Assert.False(budgets.Allow(pods[..3]));
    }

    [Fact]
    public void Pods_that_were_replaced_before_they_go_are_no_loss() => Assert.Equal(2, Going(
        ReplicaSet.KindName,
        Eviction.Ask(Pod(0, ReplicaSet.KindName), Given.Now), Eviction.Ask(Pod(1, ReplicaSet.KindName), Given.Now), Pod(2, ReplicaSet.KindName), Pod(3, ReplicaSet.KindName), Pod(4, ReplicaSet.KindName)).Count);

    [Fact]
    public void Pods_of_a_custom_owner_without_a_scale_go_only_by_an_absolute_minimum()
    {
        OwnerReference owner = new() { ApiVersion = "example.com/v1", Kind = "Herd", Name = "db", Uid = "db", Controller = true };
        Pod[] pods = [.. Enumerable.Range(0, 2).Select(i => Pod(i, "Herd")).Select(pod => pod with { Metadata = pod.Metadata with { OwnerReferences = [owner] } })];
        var absolute = Budget with { Spec = Budget.Spec with { MaxUnavailable = null, MinAvailable = 1 } };

        Assert.False(Budgets.Of(Given.State([Budget, .. pods])).Allow(pods[..1]));
        Assert.True(Budgets.Of(Given.State([absolute, .. pods])).Allow(pods[..1]));
    }

    static List<Delete> Going(string kind, params Pod[] pods)
    {
        var meta = new ObjectMeta { Name = "db", Namespace = "default", Uid = "db" };
        Resource owner = kind == StatefulSet.KindName
            ? new StatefulSet { Metadata = meta, Spec = new StatefulSetSpec { Replicas = 3 } }
            : new ReplicaSet { Metadata = meta, Spec = new ReplicaSetSpec { Replicas = 3 } };
        return [.. EvictionReconciler.Reconcile(Given.State([owner, Budget, .. pods]), Given.Now).Operations.OfType<Delete>()];
    }

    static PodDisruptionBudget Budget => new()
    {
        Metadata = new ObjectMeta { Name = "budget", Namespace = "default", Uid = "budget" },
        Spec = new PodDisruptionBudgetSpec { Selector = new LabelSelector { MatchLabels = new Dictionary<string, string> { ["app"] = "it" } }, MaxUnavailable = 1 },
    };

    static Pod Pod(int number, string kind, bool ready = true) => Given.Pod($"db-{number}", (kind, "db"), ready ? 50 : null);
}
