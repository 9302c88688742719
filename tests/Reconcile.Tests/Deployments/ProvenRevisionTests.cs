using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Deployments;

namespace Orchestrator.Reconcile.Tests.Deployments;

/// <summary>Which revisions count as good, when a deployment has no pods at times.</summary>
public sealed class ProvenRevisionTests
{
    static readonly Dictionary<string, string> Labels = new() { ["app"] = "web" };

    [Fact]
    public void One_that_came_while_there_were_no_pods_is_rolled_back_when_its_first_pods_crash()
    {
        var state = Reconciled(Given.State(Deployment("good", replicas: 0)));
        var good = state.All<ReplicaSet>(ReplicaSet.KindName).Single();
        state = Reconciled(state.With(good with { Metadata = good.Metadata with { Annotations = new Dictionary<string, string>(good.Metadata.Annotations) { [RolloutAnnotations.Completed] = "2029-01-01T00:00:00Z" } } }));

        state = Reconciled(Changed(state, "bad", replicas: 0));
        var bad = state.All<ReplicaSet>(ReplicaSet.KindName).Single(set => set.Name != good.Name);
        Assert.DoesNotContain(RolloutAnnotations.Completed, bad.Metadata.Annotations.Keys);

        state = Reconciled(Changed(state, "bad", replicas: 1));
        Assert.Equal(DeploymentConditions.Updated, Progress(state));
        var crashed = Given.Pod("web-1", (ReplicaSet.KindName, bad.Name), readySince: null);
        var looping = new ContainerStatus { Name = "main", RestartCount = 5, State = new ContainerState { Waiting = new WaitingState { Reason = "CrashLoopBackOff" } } };
        crashed = crashed with
        {
            Metadata = crashed.Metadata with { OwnerReferences = [crashed.Metadata.OwnerReferences[0] with { Uid = bad.Metadata.Uid! }] }, // it is stored
            Status = crashed.Status with { ContainerStatuses = [looping] },
        };
        state = Reconciled(state.With(crashed));
        Assert.Equal(DeploymentConditions.DeadlineExceeded, Progress(state));
        Assert.Equal(DeploymentConditions.PodsCrash, state.Find(bad.Key)!.Metadata.Annotations[RolloutAnnotations.Failed]);
        Assert.Equal(1, state.Find<ReplicaSet>(ReplicaSet.KindName, "default", good.Name)!.Spec.Replicas); // it is kept
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_replaced_revision_gets_new_pods_with_the_image_that_it_ran(bool isInClusterRegistry)
    {
        const string Worked = "sha256:1111";
        var state = Reconciled(Given.State(Deployment("web:1", replicas: 1)));
        var good = state.All<ReplicaSet>(ReplicaSet.KindName).Single();
        Assert.Equal("web:1", NextImage(state));
        var pod = Given.Pod("web-1", (ReplicaSet.KindName, good.Name));
        pod = pod with
        {
            Metadata = pod.Metadata with { OwnerReferences = [Owners.ReferenceTo(good)] },
            Spec = good.Spec.Template.Spec,
            Status = pod.Status with { ContainerStatuses = [new ContainerStatus { Name = "main", Ready = true, ImageId = $"docker.io/library/web@{Worked}" }] },
        };
        state = state.With(isInClusterRegistry
            ? new Model.Meta.Record { Metadata = new() { Name = "registry-tag/web 1" }, Data = $$"""{"Digest":"sha256:2222","Revisions":{"{{good.Metadata.Uid}}/1":"{{Worked}}"} }""" }
            : pod);

        var template = Its(state).Spec.Template;
        template = template with { Metadata = template.Metadata with { Annotations = new Dictionary<string, string> { [RolloutAnnotations.RestartedAt] = "now" } } };
        state = Reconciled(state.With(Its(state) with { Spec = Its(state).Spec with { Template = template } }));

        Assert.Equal($"web:1@{Worked}", NextImage(state.Without(pod.Key)));

        string NextImage(ClusterState now) => Orchestrator.Reconcile.ReplicaSets.ReplicaSetReconciler.Reconcile(now, (ReplicaSet)now.Find(good.Key)!, Given.Now, new Ids(1))
            .Operations.OfType<Create>().Select(each => ((Pod)each.Resource).Spec.Containers[0].Image).Single();
    }

    static string? Progress(ClusterState state) => Its(state).Status.Conditions.Find(DeploymentConditions.Progressing)?.Reason;

    /// <summary>As it is when there is nothing left to do but by pods.</summary>
    static ClusterState Reconciled(ClusterState state)
    {
        for (var revision = -1L; revision != state.Revision;)
        {
            revision = state.Revision;
            state = Given.After(state, DeploymentReconciler.Reconcile(state, Its(state), Given.Now, new Ids((int)revision)));
        }

        return state;
    }

    static ClusterState Changed(ClusterState state, string image, int replicas) => state.With(Its(state) with { Spec = Deployment(image, replicas).Spec });

    static Deployment Its(ClusterState state) => state.Find<Deployment>(Model.Workloads.Deployment.KindName, "default", "web")!; // all have it

    static Deployment Deployment(string image, int replicas) => new()
    {
        Metadata = new ObjectMeta { Name = "web", Namespace = "default", Uid = "web" },
        Spec = new DeploymentSpec
        {
            Replicas = replicas,
            Selector = new LabelSelector { MatchLabels = Labels },
            Template = new PodTemplate { Metadata = new ObjectMeta { Labels = Labels }, Spec = new PodSpec { Containers = [new Container { Name = "main", Image = image }] } },
        },
    };
}
