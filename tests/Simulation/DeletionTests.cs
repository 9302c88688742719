using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Testing;

namespace Orchestrator.Simulation;

/// <summary>
/// Deletion with finalizers among all controllers. Settling fails when a reconciler still wants to write, so every test
/// also shows that there is no busy loop.
/// </summary>
public sealed class DeletionTests
{
    const string Hold = "example.com/hold";

    readonly SmallCluster _cluster = new(Cases.Seed) { FenceSeconds = 5 };

    public DeletionTests() => _cluster.Start(nodes: 2);

    public static TheoryData<string> Workloads => ["Deployment", "ReplicaSet", "StatefulSet", "DaemonSet", "Job"];

    [Theory]
    [MemberData(nameof(Workloads))]
    public void In_the_foreground_a_workload_creates_nothing_and_goes_after_its_last_pod(string kind)
    {
        var app = Create(new AppManifest(kind, "app"));
        var held = _cluster.Pods[0].Key;
        SetFinalizers(held, Hold);
        var known = Uids();
        _cluster.Watched = _ => Assert.Subset(known, Uids());

        Delete(app, Deletion.ForegroundFinalizer);
        _cluster.Advance(TimeSpan.FromMinutes(15));
        Assert.Equal(held, Assert.Single(_cluster.Pods).Key);
        Assert.NotNull(_cluster.State.Find(app));

        SetFinalizers(held);
        Assert.False(_cluster.State.IsInUse(Namespace.Default));
    }

    [Theory]
    [MemberData(nameof(Workloads))]
    public void An_orphaning_workload_leaves_its_pods_running(string kind)
    {
        var app = Create(new AppManifest(kind, "app"));
        var pods = ReadyUids();

        Delete(app, Deletion.OrphanFinalizer);

        Assert.Null(_cluster.State.Find(app));
        Assert.Equal(pods, ReadyUids());
    }

    [Theory]
    [InlineData("Deployment")]
    [InlineData("ReplicaSet")]
    [InlineData("StatefulSet")]
    [InlineData("DaemonSet")]
    public void A_workload_that_is_created_again_adopts_its_orphans_and_restarts_none(string kind)
    {
        var manifest = new AppManifest(kind, "app");
        Delete(Create(manifest), Deletion.OrphanFinalizer);
        var pods = ReadyUids();

        var app = Create(manifest);
        Assert.Equal(pods, ReadyUids());

        Delete(app);
        Assert.False(_cluster.State.IsInUse(Namespace.Default));
    }

    [Fact]
    public void A_pod_whose_owner_reference_is_removed_is_adopted_again()
    {
        _cluster.Apply(new AppManifest("ReplicaSet", "app").ToString());
        var pod = _cluster.Pods[0];

        Write(new Update(pod with { Metadata = pod.Metadata with { OwnerReferences = [] } }));

        Assert.Equal(["app", "app"], _cluster.Ready.Select(each => each.Metadata.Controller()?.Name));
        Assert.Contains(_cluster.Ready, each => each.Name == pod.Name);
    }

    [Fact]
    public void A_deleted_CronJob_starts_no_job_and_a_deleted_Service_makes_no_slice()
    {
        _cluster.Apply(
            """
            {apiVersion: batch/v1, kind: CronJob, metadata: {name: app}, spec: {schedule: "* * * * *", jobTemplate:
              {spec: {template: {spec: {restartPolicy: Never, containers: [{name: main, image: done}]}}}}}}
            """,
            "{apiVersion: v1, kind: Service, metadata: {name: app}, spec: {selector: {app: app}, ports: [{port: 80}]}}"
        );
        foreach (var kind in new[] { "CronJob", "Service" })
        {
            SetFinalizers(Key(kind, "app"), Hold);
            Delete(Key(kind, "app"), Deletion.ForegroundFinalizer);
        }

        _cluster.Advance(TimeSpan.FromMinutes(3));

        Assert.Equal(
            ["CronJob", "Service"],
            _cluster.State.Objects.Keys.Where(kind => _cluster.State.In<Resource>(kind, Namespace.Default).Any())
        );
    }

    [Fact]
    public void A_stopped_pod_with_a_finalizer_frees_its_node_for_its_replacement()
    {
        Create(new AppManifest("Deployment", "app") { Cpu = "3" }); // one pod fills a node
        var held = _cluster.Pods[0].Key;
        SetFinalizers(held, Hold);

        Delete(held);

        Assert.Equal((3, 2), (_cluster.Pods.Count, _cluster.Ready.Count));
    }

    [Theory]
    [InlineData("stopped")]
    [InlineData("lost")]
    [InlineData("removed")]
    public void A_StatefulSet_pod_is_replaced_only_after_it_has_stopped_and_its_finalizer_is_gone(string how)
    {
        Create(new AppManifest("StatefulSet", "db") { Replicas = 1, PodSpec = "terminationGracePeriodSeconds: 0" });
        var old = _cluster.Pods[0];
        SetFinalizers(old.Key, Hold);
        _cluster.Watched = state =>
            Assert.True(state.Find(old.Key) is Pod pod && !pod.IsTerminal() || _cluster.HasStopped(old));

        if (how != "stopped")
            _cluster.Kill(old.Spec.NodeName!);
        Delete(how == "removed" ? new ResourceKey(Node.KindName, "", old.Spec.NodeName!) : old.Key);
        _cluster.Advance(TimeSpan.FromMinutes(1));
        Assert.True(Assert.Single(_cluster.Pods).AwaitsFinalizers());
        _cluster.Watched = _ => Assert.Fail("a command was written for a pod that only waits");
        _cluster.Advance(TimeSpan.FromMinutes(1));

        _cluster.Watched = null;
        SetFinalizers(old.Key);
        Assert.NotEqual(old.Metadata.Uid, Assert.Single(_cluster.Ready).Metadata.Uid);
    }

    [Fact]
    public void A_namespace_goes_when_the_finalizers_of_everything_in_it_are_removed_in_any_order()
    {
        Create(new AppManifest("Deployment", "web"));
        Create(new AppManifest("Job", "work") { Image = "done", Spec = "ttlSecondsAfterFinished: 20" });
        Create(new AppManifest("StatefulSet", "db") { Spec = AppManifest.HasClaim });
        var held = Objects().Where(each => each is not Node).Select(each => each.Key).ToArray();
        foreach (var key in held)
            SetFinalizers(key, Hold);

        Delete(new ResourceKey(Namespace.KindName, "", Namespace.Default));
        _cluster.Advance(TimeSpan.FromMinutes(1));
        Assert.All(held, key => Assert.NotNull(_cluster.State.Find(key)));
        Assert.Empty(_cluster.Ready);

        new Random(Cases.Seed).Shuffle(held);
        foreach (var key in held)
            SetFinalizers(key);
        Assert.DoesNotContain(Objects(), each => each is not (Node or PersistentVolume));
    }

    static ResourceKey Key(string kind, string name) => new(kind, Namespace.Default, name);

    /// <summary>As through the Kubernetes API.</summary>
    ResourceKey Create(AppManifest manifest)
    {
        var app = _cluster.Admit(manifest.ToString()).OfType<Create>().Single().Resource;
        Write(new Create(app with { Metadata = app.Metadata with { Behavior = WorkloadBehavior.Kubernetes } }));
        return app.Key;
    }

    void Delete(ResourceKey key) => Write(new Delete(key));

    void Delete(ResourceKey key, string finalizer) =>
        Write(WithFinalizers(key, [.. _cluster.State.Find(key)!.Metadata.Finalizers, finalizer]), new Delete(key));

    void SetFinalizers(ResourceKey key, params string[] finalizers) => Write(WithFinalizers(key, finalizers));

    Update WithFinalizers(ResourceKey key, string[] finalizers)
    {
        var stored = _cluster.State.Find(key)!;
        return new(stored with { Metadata = stored.Metadata with { Finalizers = finalizers } });
    }

    void Write(params IReadOnlyList<Operation> operations)
    {
        Assert.IsType<Applied>(_cluster.Write(operations));
        _cluster.Settle();
    }

    IEnumerable<Resource> Objects() => _cluster.State.Objects.Values.SelectMany(kind => kind.Values);

    HashSet<string?> Uids() => [.. Objects().Select(each => each.Metadata.Uid)];

    List<string?> ReadyUids()
    {
        Assert.Equal(2, _cluster.Ready.Count);
        return [.. _cluster.Ready.Select(pod => pod.Metadata.Uid)];
    }
}
