using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile.Volumes;

namespace Orchestrator.Reconcile.Tests.Volumes;

/// <summary>The store knows which volumes may hold data.</summary>
public sealed class VolumeUseTests
{
    static readonly PersistentVolumeClaim Claim = new()
    {
        Metadata = new ObjectMeta
        {
            Name = "data",
            Namespace = "default",
            Uid = "c",
            CreationTimestamp = Given.Now,
        },
    };

    [Fact]
    public void A_volume_is_unused_until_a_pod_is_set_up_with_it_and_stays_used_when_released()
    {
        var pod = Waiting(Given.Now);
        var state = Settled(Given.State(Claim, pod));
        Assert.Equal(VolumeUsage.Unused, VolumeIn(state).Status.Usage);
        Assert.False(VolumeUse.WasUsed(Waiting(Given.Now.AddHours(1)), Claim, VolumeIn(state)));

        state = Settled(state.With(SetUp(pod)));
        state = Settled(state.Without(pod.Key).Without(Claim.Key));
        Assert.Equal(
            (VolumePhase.Released, VolumeUsage.Used),
            (VolumeIn(state).Status.Phase, VolumeIn(state).Status.Usage)
        );
        Assert.True(VolumeUse.WasUsed(pod, Claim, VolumeIn(state)));
    }

    [Fact]
    public void A_finished_pod_of_an_earlier_claim_of_the_name_does_not_mark_the_new_volume()
    {
        var old = SetUp(Waiting(Given.Now.AddHours(-1), "old"), PodPhase.Succeeded);
        var state = Settled(Given.State(Claim, old, Waiting(Given.Now)));
        Assert.Equal(VolumeUsage.Unused, VolumeIn(state).Status.Usage);
    }

    [Fact]
    public void A_local_volume_is_unused_when_it_is_bound_for_the_first_time()
    {
        var template = VolumeIn(Settled(Given.State(Claim, Waiting(Given.Now))));
        PersistentVolume local = new()
        {
            Metadata = new ObjectMeta
            {
                Name = "disk",
                Uid = "v",
                ResourceVersion = "5",
            },
            Spec = template.Spec with
            {
                ClaimRef = null,
                Local = new LocalVolume { Path = "/mnt/disk" },
            },
        };
        var bound = VolumeIn(Settled(Given.State(Claim, local, Waiting(Given.Now))));
        Assert.Equal((VolumePhase.Bound, VolumeUsage.Unused), (bound.Status.Phase, bound.Status.Usage));
    }

    [Fact]
    public void A_volume_of_an_earlier_release_counts_as_used_except_for_the_pod_it_was_created_for()
    {
        var first = Waiting(Given.Now);
        var volume = VolumeIn(Settled(Given.State(Claim, first))) with { Status = new PersistentVolumeStatus() };
        Assert.False(VolumeUse.WasUsed(first, Claim, volume));
        Assert.True(VolumeUse.WasUsed(SetUp(first), Claim, volume)); // as restored from a backup
        Assert.True(VolumeUse.WasUsed(Waiting(Given.Now.AddMinutes(1)), Claim, volume));
        Assert.True(VolumeUse.WasUsed(first, Claim with { Metadata = Claim.Metadata with { Uid = "heir" } }, volume));
    }

    static ClusterState Settled(ClusterState state)
    {
        for (var pass = 0; pass < 10; pass++)
        {
            var plan = state.Find(Claim.Key) is PersistentVolumeClaim claim
                ? ClaimReconciler.Reconcile(state, claim)
                : Plan.Nothing;
            plan = plan.IsEmpty ? ClaimReconciler.Phases(state) : plan;
            if (plan.IsEmpty)
                return state;
            state = Given.After(state, plan);
        }

        throw new InvalidOperationException("the reconcilers do not settle");
    }

    static PersistentVolume VolumeIn(ClusterState state) =>
        Assert.Single(state.All<PersistentVolume>(PersistentVolume.KindName));

    static Pod SetUp(Pod pod, PodPhase phase = PodPhase.Running) =>
        pod with
        {
            Status = new PodStatus { Phase = phase, PodIp = "10.244.1.2" },
        };

    static Pod Waiting(DateTimeOffset created, string name = "db") =>
        new()
        {
            Metadata = new ObjectMeta
            {
                Name = name,
                Namespace = "default",
                Uid = name,
                CreationTimestamp = created,
            },
            Spec = new PodSpec
            {
                NodeName = "n1",
                Volumes =
                [
                    new Volume
                    {
                        Name = "data",
                        PersistentVolumeClaim = new ClaimVolume { ClaimName = "data" },
                    },
                ],
            },
        };
}
