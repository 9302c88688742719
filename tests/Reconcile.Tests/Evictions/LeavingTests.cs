using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Values;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Evictions;
using Orchestrator.Reconcile.ReplicaSets;

namespace Orchestrator.Reconcile.Tests.Evictions;

/// <summary>When the pod of a ReplicaSet of one goes that is asked to leave.</summary>
public sealed class LeavingTests
{
    static readonly Pod Asked = Eviction.Ask(Given.Pod("web-1", (ReplicaSet.KindName, "web")), Given.Now);

    [Theory]
    [InlineData(50)]
    [InlineData(null)]
    public void It_goes_when_the_set_is_scaled_to_none_though_a_budget_would_keep_it(int? readySince)
    {
        var budget = new PodDisruptionBudget
        {
            Metadata = new ObjectMeta { Name = "web", Namespace = "default", Uid = "budget" },
            Spec = new PodDisruptionBudgetSpec { MinAvailable = 1, Selector = new LabelSelector { MatchLabels = new Dictionary<string, string> { ["app"] = "it" } } },
        };
        var pod = Eviction.Ask(Given.Pod("web-1", (ReplicaSet.KindName, "web"), readySince), Given.Now);
        Assert.False(Goes(Set(1), pod, budget));
        Assert.True(Goes(Set(0), pod, budget));
    }

    [Theory]
    [InlineData(2, 1, true)]
    [InlineData(2, 0, false)]
    [InlineData(2, null, false)]
    [InlineData(1, 1, false)]
    public void Where_its_replacement_finds_no_node_it_goes_if_a_budget_allows_that_and_it_is_not_the_last(int replicas, int? mayBeMissing, bool goes)
    {
        var waiting = Given.Pod("web-3", (ReplicaSet.KindName, "web")) with
        {
            Spec = new PodSpec(),
            Status = new PodStatus { Conditions = [new Condition { Type = PodConditions.PodScheduled, Status = ConditionStatus.False, Reason = "Unschedulable" }] },
        };
        List<Resource> others = [Asked, new Deployment { Metadata = new ObjectMeta { Name = "web", Namespace = "default", Uid = "deployment" }, Spec = new DeploymentSpec { Replicas = replicas } }];
        if (replicas > 1) others.Add(Given.Pod("web-2", (ReplicaSet.KindName, "web")));
        if (mayBeMissing is { } most)
            others.Add(new PodDisruptionBudget { Metadata = new ObjectMeta { Name = "web", Namespace = "default", Uid = "budget" }, Spec = new PodDisruptionBudgetSpec { MaxUnavailable = most, Selector = new LabelSelector() } });

        Assert.False(Goes(Set(replicas), [.. others]));
        Assert.Equal(goes, Goes(Set(replicas), [.. others, waiting]));
    }

    [Fact]
    public void It_is_replaced_first() => Check(Asked, replacedFirst: true);

    [Fact]
    public void With_a_volume_on_its_node_it_is_replaced_afterwards()
    {
        PersistentVolumeClaim claim = new() { Metadata = new ObjectMeta { Name = "data", Namespace = "default", Uid = "data" } };
        var bound = claim with
        {
            Metadata = claim.Metadata with { Annotations = new Dictionary<string, string> { [PersistentVolumeClaim.NodeAnnotation] = "n1" } },
            Spec = new PersistentVolumeClaimSpec { VolumeName = "volume" },
        };
        var pod = Asked with { Spec = Asked.Spec with { Volumes = [new Volume { Name = "data", PersistentVolumeClaim = new ClaimVolume { ClaimName = "data" } }] } };
        Check(pod, replacedFirst: true, claim);
        Check(pod, replacedFirst: false, bound);
    }

    [Theory]
    [InlineData(DeploymentStrategyType.RollingUpdate, true)]
    [InlineData(DeploymentStrategyType.Recreate, false)]
    public void Of_a_deployment_that_recreates_its_pods_there_are_never_two(DeploymentStrategyType strategy, bool replacedFirst) =>
        Check(Asked, replacedFirst, new Deployment { Metadata = new ObjectMeta { Name = "web", Namespace = "default", Uid = "deployment" }, Spec = new DeploymentSpec { Strategy = new DeploymentStrategy { Type = strategy } } });

    static void Check(Pod pod, bool replacedFirst, params Resource[] others)
    {
        Assert.Equal(!replacedFirst, Goes(Set(1), [pod, .. others]));
        Assert.Equal(replacedFirst, ReplicaSetReconciler.Reconcile(Given.State([Set(1), pod, .. others]), Set(1), Given.Now, new Ids(1)).Operations.Any(operation => operation is Create));
    }

    static bool Goes(ReplicaSet set, params Resource[] others) => EvictionReconciler.Reconcile(Given.State([set, .. others]), Given.Now).Operations.Count == 1;

    static ReplicaSet Set(int replicas) => new()
    {
        Metadata = new ObjectMeta
        {
            Name = "web",
            Namespace = "default",
            Uid = "web",
            OwnerReferences = [new OwnerReference { ApiVersion = "apps/v1", Kind = Deployment.KindName, Name = "web", Uid = "deployment", Controller = true }],
        },
        Spec = new ReplicaSetSpec { Replicas = replicas },
    };
}
