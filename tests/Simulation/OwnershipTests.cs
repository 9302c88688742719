using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Simulation;

/// <summary>ReplicationControllers, and how workloads adopt and release.</summary>
public sealed class OwnershipTests : ControllerScenario
{
    const string Stray =
        "{apiVersion: v1, kind: Pod, metadata: {name: stray, labels: {app: app}}, spec: {containers: [{name: main, image: v1}]}}";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_ReplicationController_keeps_its_replicas(bool throughKubernetes)
    {
        var app = new AppManifest("ReplicationController", "app");
        Apply(throughKubernetes, $"{app}");
        Delete(Cluster.Pods[0]);
        Apply(throughKubernetes, $"{app with { Replicas = 3 }}");

        var status = Stored<ReplicationController>("app").Status;
        Assert.Equal(
            (3, 3, 3, 2),
            (status.Replicas, status.ReadyReplicas, status.AvailableReplicas, status.ObservedGeneration)
        );
        Assert.Equal("{'app':'app'}", Shown("ReplicationController", "app", "spec", "selector"));
        Delete(Stored<ReplicationController>("app"));
        Assert.Empty(Cluster.Pods);
    }

    [Theory]
    [InlineData("ReplicaSet")]
    [InlineData("ReplicationController")]
    public void A_matching_pod_is_adopted_before_and_after_the_owner_has_its_replicas(string kind)
    {
        Api.Apply(Stray, $"{new AppManifest(kind, "app")}");
        Assert.Equal((2, kind), (Cluster.Pods.Count, Stored<Pod>("stray").Metadata.Controller()?.Kind));

        Api.Apply(Stray.Replace("stray", "surplus", StringComparison.Ordinal));

        Assert.Equal([kind, kind], Cluster.Pods.Select(pod => pod.Metadata.Controller()?.Kind));
    }

    [Theory]
    [InlineData("Deployment")]
    [InlineData("ReplicaSet")]
    [InlineData("StatefulSet")]
    [InlineData("DaemonSet")]
    public void A_workload_takes_back_what_was_orphaned_under_its_name(string kind)
    {
        Cluster.Apply($"{new AppManifest(kind, "app")}");
        var (pods, owner) = (Uids(), Cluster.State.All<Resource>(kind).Single());
        var orphaning = owner with { Metadata = owner.Metadata with { Finalizers = [Deletion.OrphanFinalizer] } };
        Cluster.Write(new Update(orphaning));
        Delete(owner);

        Cluster.Apply($"{new AppManifest(kind, "app")}");

        Assert.Equal(pods, Uids());
        Assert.All(Cluster.Pods, pod => Assert.NotNull(pod.Metadata.Controller()));
    }

    [Fact]
    public void A_job_adopts_its_orphan_again_and_releases_a_relabelled_pod()
    {
        Api.Apply($"{new AppManifest("Job", "app")}");
        var (pods, name) = (Uids(), Cluster.Pods[0].Name);

        Api.Merge("Pod", name, """{"metadata":{"ownerReferences":null}}""");
        Assert.Equal(pods, Uids());
        Assert.Equal("Job", Stored<Pod>(name).Metadata.Controller()?.Kind);
        Api.Merge("Pod", name, """{"metadata":{"labels":null}}""");

        Assert.Equal(
            (0, 0),
            (Stored<Pod>(name).Metadata.OwnerReferences.Count, Stored<Pod>(name).Metadata.Finalizers.Count)
        );
        Assert.Equal((3, 0), (Cluster.Ready.Count, Stored<Job>("app").Status.Failed));
    }

    [Fact]
    public void A_StatefulSet_waits_for_the_name_of_a_released_pod()
    {
        Api.Apply($"{new AppManifest("StatefulSet", "app")}");

        Api.Merge("Pod", "app-1", """{"metadata":{"labels":{"app":"debug"}}}""");
        Assert.Equal(1, Stored<StatefulSet>("app").Status.Replicas);
        Delete(Stored<Pod>("app-1"));

        Assert.Equal(2, Stored<StatefulSet>("app").Status.ReadyReplicas);
    }

    [Fact]
    public void A_DaemonSet_keeps_one_pod_on_a_node_when_a_released_one_comes_back()
    {
        Api.Apply($"{new AppManifest("DaemonSet", "app")}");
        var (pods, name) = (Uids(), Cluster.Pods[0].Name);

        Api.Merge("Pod", name, """{"metadata":{"labels":{"app":"debug"}}}""");
        Api.Merge("Pod", name, """{"metadata":{"labels":{"app":"app"}}}""");

        Assert.Equal(pods, Uids());
    }

    [Theory]
    [InlineData("Deployment", "ReplicaSet")]
    [InlineData("StatefulSet", "ControllerRevision")]
    public void A_relabelled_revision_is_released(string kind, string revisions)
    {
        Api.Apply($"{new AppManifest(kind, "app")}");
        var revision = Cluster.State.All<Resource>(revisions).Single();

        Api.Merge(revisions, revision.Name, """{"metadata":{"labels":{"app":"debug"}}}""");

        Assert.Empty(Cluster.State.Find(revision.Key)!.Metadata.OwnerReferences);
        Assert.Single(Cluster.State.All<Resource>(revisions), each => each.Metadata.Controller() is not null);
    }

    [Theory]
    [InlineData("DaemonSet")]
    [InlineData("StatefulSet")]
    public void A_copy_of_the_revision_takes_its_place_and_replaces_no_pod(string kind)
    {
        Api.Apply($"{new AppManifest(kind, "app")}");
        var (pods, original) = (Uids(), Cluster.State.All<ControllerRevision>(ControllerRevision.KindName).Single());
        var metadata = original.Metadata.Unversioned() with { Name = "copy", Uid = "copy" };

        Cluster.Write(new Create(original with { Metadata = metadata, Revision = 2 }));
        Delete(original);

        Assert.Equal(pods, Uids());
        Assert.Equal("copy", Assert.Single(Cluster.State.All<Resource>(ControllerRevision.KindName)).Name);
    }

    [Fact]
    public void A_StatefulSet_is_not_scaled_in_past_unready_pods()
    {
        Api.Apply($"{new AppManifest("StatefulSet", "app")}");
        foreach (var pod in Cluster.Pods)
            Api.Merge("Pod", pod.Name, """{"status":{"conditions":[{"type":"Ready","status":"False"}]}}""", "status");

        Api.Merge("StatefulSet", "app", """{"spec":{"replicas":0}}""");
        Assert.Equal(2, Cluster.Pods.Count);
        Api.Merge("Pod", "app-0", """{"status":{"conditions":[{"type":"Ready","status":"True"}]}}""", "status");

        Assert.Empty(Cluster.Pods);
    }

    [Fact]
    public void A_selector_that_names_the_template_hash_releases_nothing()
    {
        Api.Apply(
            $"{new AppManifest("Deployment", "app")}".Replace(
                "{app: app}",
                "{pod-template-hash: old}",
                StringComparison.Ordinal
            )
        );

        Assert.Single(Cluster.State.All<ReplicaSet>(ReplicaSet.KindName));
    }

    [Fact]
    public void Scaling_a_stuck_rollout_scales_both_revisions()
    {
        var app = new AppManifest("Deployment", "app")
        {
            Replicas = 10,
            Spec = "strategy: {rollingUpdate: {maxSurge: 3, maxUnavailable: 2}}",
        };
        Api.Apply($"{app}", $"{app with { Image = "stuck" }}");
        Assert.Equal([8, 5], Sizes());

        Api.Apply($"{app with { Image = "stuck", Replicas = 30 }}");

        Assert.Equal([20, 13], Sizes());

        IEnumerable<int> Sizes() => Api.List("ReplicaSet").Select(set => (int)set["spec"]!["replicas"]!);
    }

    [Theory]
    [InlineData("Deployment", 2)]
    [InlineData("Job", 2)]
    [InlineData("DaemonSet", 1)]
    public void A_template_may_name_its_node_and_its_pods_do_not_pile_up_when_that_is_lost(string kind, int pods)
    {
        Api.Apply(
            $"{new AppManifest(kind, "app") { PodSpec = $"nodeName: n2, {NodeFailures.WorkloadShape.Tolerates(0)}" }}"
        );
        Assert.Equal(Enumerable.Repeat("n2", pods), Cluster.Ready.Select(pod => pod.Spec.NodeName));

        Cluster.Kill("n2");
        Wait(60);

        Assert.InRange(Cluster.Pods.Count, pods, 2 * pods);
    }

    [Fact]
    public void A_namespace_loses_its_pods_before_the_rest()
    {
        Api.Apply(AppManifest.ConfigMap("a: b"), $"{new AppManifest("Job", "app") { Image = "lingering" }}");

        Delete(Stored<Namespace>("default"));
        Assert.Null(Cluster.State.All<Resource>("ConfigMap").Single().Metadata.DeletionTimestamp);
        Assert.Equal(
            "remaining: ConfigMap, Pod",
            Stored<Namespace>("default").Status.Conditions.Find("NamespaceContentRemaining")?.Message
        );
        Wait(31);

        Assert.Empty(Cluster.State.All<Namespace>(Namespace.KindName));
    }

    List<string?> Uids() => [.. Cluster.Pods.Select(pod => pod.Metadata.Uid)];
}
