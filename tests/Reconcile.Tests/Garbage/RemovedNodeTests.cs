using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Garbage;

namespace Orchestrator.Reconcile.Tests.Garbage;

/// <summary>Pods of a node that was taken out of the cluster, and that may still run there for a while.</summary>
public sealed class RemovedNodeTests
{
    static readonly DateTimeOffset Now = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(ReplicaSet.KindName, null, 0L)]
    [InlineData(StatefulSet.KindName, null, -1L)] // it is only asked to stop
    [InlineData(StatefulSet.KindName, -60, 0L)]
    public void Only_the_name_of_a_statefulsets_pod_is_kept_until_it_has_surely_stopped(string owner, int? deletedAt, long grace)
    {
        var delete = Assert.IsType<Delete>(Assert.Single(new RemovedNodePods("gone").Reconcile(State(owner, deletedAt), Now, TimeSpan.FromSeconds(3)).Operations));
        Assert.Equal(grace, delete.GraceSeconds ?? -1);
    }

    [Theory]
    [InlineData(3, 32)]
    [InlineData(60, 89)]
    public void It_is_looked_at_again_when_that_time_is_over_which_is_as_much_later_as_leases_are_longer(int lease, int after)
    {
        var plan = new RemovedNodePods("gone").Reconcile(State(StatefulSet.KindName, deletedAt: -5), Now, TimeSpan.FromSeconds(lease));
        Assert.Empty(plan.Operations);
        Assert.Equal(Now.AddSeconds(after), plan.NextCheck);
    }

    static ClusterState State(string owner, int? deletedAt) => ClusterState.Empty.With(new Namespace { Metadata = new ObjectMeta { Name = "default", Uid = "default" } })
        .With(new Model.Meta.Record { Metadata = new ObjectMeta { Name = "owner", Uid = "owner" }, Data = "" })
        .With(new Pod
        {
            Metadata = new ObjectMeta
            {
                Name = "db-0",
                Namespace = "default",
                Uid = "db-0",
                DeletionTimestamp = deletedAt is { } seconds ? Now.AddSeconds(seconds) : null,
                OwnerReferences = [new OwnerReference { ApiVersion = "apps/v1", Kind = owner, Name = "owner", Uid = "owner", Controller = true }],
            },
            Spec = new PodSpec { NodeName = "gone" },
        });
}
