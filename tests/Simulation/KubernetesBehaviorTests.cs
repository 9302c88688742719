using System.Text.Json.Nodes;
using Orchestrator.ControlPlane.Scheduling;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Testing;
using static Orchestrator.Simulation.AppManifest;

namespace Orchestrator.Simulation;

/// <summary>Workloads that are created through the Kubernetes API, and what its clients read of all workloads.</summary>
public sealed class KubernetesBehaviorTests
{
    const string RollsOnConfig = "rollout.orchestrator/on-config-change: 'true'";
    const string ReadsStore = "envFrom: [{configMapRef: {name: store}}]";

    readonly SmallCluster _cluster = new(Cases.Seed) { PreemptsAndExplains = true };
    readonly KubernetesClient _api;

    public KubernetesBehaviorTests()
    {
        _cluster.Start(nodes: 2);
        _api = new KubernetesClient(_cluster);
    }

    public static TheoryData<string> Kinds => ["Deployment", "StatefulSet", "DaemonSet"];

    Deployment App => _cluster.State.Find<Deployment>(Deployment.KindName, Namespace.Default, "app")!;

    List<ReplicaSet> Sets => [.. _cluster.State.All<ReplicaSet>(ReplicaSet.KindName)];

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_config_change_rolls_only_after_opting_in(string kind)
    {
        var app = new AppManifest(kind, "app") { Container = ReadsStore };
        _api.Apply(ConfigMap("a: one"), $"{app}");
        Assert.All(_cluster.Pods, pod => Assert.False(pod.IsLegacy()));
        Assert.False(Rolls(() => _api.Apply(ConfigMap("a: two"))));
        Assert.Single(_api.List("ConfigMap"));

        Assert.False(Rolls(() => _api.Apply($"{app with { Annotations = RollsOnConfig }}")));
        Assert.True(Rolls(() => _api.Apply(ConfigMap("a: three"))));
        Assert.True(Rolls(() => _api.Apply(ConfigMap("a: two"))));
        Assert.False(Rolls(() => _api.Apply($"{app}")));
        Assert.Single(_api.List("ConfigMap"));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Any_change_of_the_template_rolls_and_going_back_reuses_the_revision(string kind)
    {
        _api.Apply($"{new AppManifest(kind, "app")}");
        Assert.True(Rolls(() => SetPodField(kind, """ "automountServiceAccountToken":false """)));
        Assert.True(Rolls(() => SetPodField(kind, """ "serviceAccountName":"robot" """)));
        Assert.True(Rolls(() => SetPodField(kind, """ "serviceAccountName":null,"serviceAccount":null """)));
        Assert.Equal(3, _api.List(kind == "Deployment" ? "ReplicaSet" : "ControllerRevision").Count);
    }

    [Fact]
    public void Helm_finds_the_new_ReplicaSet_by_its_template()
    {
        var app = new AppManifest("Deployment", "app") { Container = ReadsStore, Annotations = RollsOnConfig };
        _api.Apply(ConfigMap("a: one"), $"{app}");
        AssertFound();
        Assert.True(Rolls(() => _api.Apply(ConfigMap("a: two"))));
        AssertFound();

        // The record can't tell this from the template before, so only a note of the API server changes.
        var explicitFalse = app with { Container = "envFrom: [{configMapRef: {name: store, optional: false}}]" };
        Assert.False(Rolls(() => _api.Apply($"{explicitFalse}")));
        AssertFound();
        Assert.False(Rolls(() => _api.Undo("app", revision: 1)));
        AssertFound();

        void AssertFound()
        {
            var set = _api.NewReplicaSet("app")!;
            Assert.Equal(2, (int?)set["status"]!["readyReplicas"]);
            Assert.Equal(2, (int?)set["status"]!["fullyLabeledReplicas"]);
            Assert.Equal((long?)set["metadata"]!["generation"], (long?)set["status"]!["observedGeneration"]);
            Assert.Equal("3", $"{set["metadata"]!["annotations"]!["deployment.kubernetes.io/max-replicas"]}");
        }
    }

    [Fact]
    public void A_crashing_rollout_stays_and_is_reported_at_its_deadline()
    {
        var app = new AppManifest("Deployment", "app");
        _api.Apply($"{app}", $"{app with { Image = "crash" }}");
        _cluster.Advance(TimeSpan.FromMinutes(5));
        Assert.Equal(ConditionStatus.True, Progressing().Status);

        _cluster.Advance(TimeSpan.FromMinutes(6));
        Assert.Equal((ConditionStatus.False, "ProgressDeadlineExceeded"), (Progressing().Status, Progressing().Reason));
        Assert.Contains(_cluster.Pods, pod => pod.Spec.Containers[0].Image == "crash");
    }

    [Fact]
    public void After_opting_in_it_rolls_back_with_the_reason_that_kubectl_knows()
    {
        var app = new AppManifest("Deployment", "app") { Annotations = "rollout.orchestrator/auto-rollback: 'true'" };
        _api.Apply($"{app}", $"{app with { Image = "crash" }}");
        _cluster.Advance(TimeSpan.FromMinutes(3));
        Assert.Equal(["v1", "v1"], _cluster.Pods.Select(pod => pod.Spec.Containers[0].Image));
        Assert.Equal("ProgressDeadlineExceeded", Progressing().Reason);
        Assert.Contains("its pods keep crashing", Progressing().Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Kubectl_rollout_undo_returns_to_the_old_ReplicaSet_and_keeps_the_annotations(bool throughKubernetes)
    {
        Action<string[]> apply = throughKubernetes ? each => _api.Apply(each) : each => _cluster.Apply(each);
        var app = new AppManifest("Deployment", "app")
        {
            Container = ReadsStore,
            Annotations = $"team: a, {RollsOnConfig}",
        };
        apply([ConfigMap("a: one"), $"{app}"]);
        var first = Assert.Single(Sets).Name;
        apply([$"{app with { Image = "v2" }}"]);

        _api.Undo("app", revision: 1);
        Assert.Equal(2, Sets.Count);
        Assert.Equal([first, first], _cluster.Ready.Select(pod => pod.Metadata.Controller()!.Name));
        Assert.Equal("3", App.Metadata.Annotations[RolloutAnnotations.Revision]);
        Assert.Equal("a", App.Metadata.Annotations["team"]);
        Assert.DoesNotContain(RolloutAnnotations.Completed, App.Metadata.Annotations.Keys);
        Assert.Empty(App.Spec.Template.Metadata.Annotations);
        Assert.Equal(App.Metadata.Generation, App.Status.ObservedGeneration);
        Assert.True(Rolls(() => _api.Apply(ConfigMap("a: two"))));
    }

    [Fact]
    public void A_canary_holds_and_a_plan_foresees_the_rollout()
    {
        var app = new AppManifest("Deployment", "app") { Annotations = "rollout.orchestrator/canary: '50%:hold'" };
        _api.Apply($"{app}", $"{app with { Image = "v2" }}");
        Assert.Equal(["v1", "v1", "v2"], _cluster.Ready.Select(pod => pod.Spec.Containers[0].Image).Order());

        var plan = Foresight.Of(
            _cluster.State,
            _cluster.Admit($"{new AppManifest("Deployment", "app") { Image = "v3" }}"),
            _cluster.Now
        );
        Assert.Contains(plan.State.All<Pod>(Pod.KindName), pod =>
            pod.Spec.Containers[0].Image == "v3" && !pod.IsLegacy()
        );
    }

    [Fact]
    public void Dependents_get_the_behavior_and_nothing_else_of_the_owners_metadata()
    {
        _api.Apply($"{new AppManifest("Deployment", "app")}");
        _api.Merge(
            "Deployment",
            "app",
            """{"metadata":{"finalizers":["example.com/hold"],"annotations":{"kubectl.kubernetes.io/last-applied-configuration":"{}"}}}"""
        );
        SetPodField("Deployment", """ "hostname":"app" """);
        _api.Apply(
            "{apiVersion: batch/v1, kind: CronJob, metadata: {name: tick}, spec: {schedule: '* * * * *', jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: done}]}}}}}}"
        );
        _cluster.Advance(TimeSpan.FromSeconds(80));

        var jobs = _cluster.State.All<Job>(Job.KindName).ToList();
        Assert.Equal(["SuccessCriteriaMet", "Complete"], jobs[0].Status.Conditions.Select(each => each.Type));
        Assert.All(Sets.Concat<Resource>(_cluster.Pods).Concat(jobs), each =>
        {
            Assert.False(each.IsLegacy());
            Assert.Empty(each.Metadata.ManagedFields);
            Assert.Empty(each.Metadata.Finalizers);
            Assert.DoesNotContain(each.Metadata.Annotations.Keys, name =>
                name.Contains("last-applied", StringComparison.Ordinal)
            );
        });
    }

    [Theory]
    [InlineData(
        "Deployment",
        """{"replicas":9,"updatedReplicas":9,"conditions":[{"type":"Progressing","status":"False","reason":"Odd"}]}"""
    )]
    [InlineData("StatefulSet", """{"replicas":9,"currentRevision":"none","updateRevision":"none"}""")]
    [InlineData("DaemonSet", """{"numberReady":9}""")]
    [InlineData("Job", """{"active":9,"completedIndexes":"0-2147483647"}""")]
    public void A_status_that_a_client_wrote_is_corrected_and_replaces_no_pod(string kind, string status)
    {
        _api.Apply($"{new AppManifest(kind, "app")}");
        Assert.False(Rolls(() => _api.Merge(kind, "app", $$"""{"status":{{status}}}""", "status")));
        Assert.DoesNotMatch(":9[,}]|none|Odd|0-2147483647", _api.Get(kind, "app")["status"]!.ToJsonString());
    }

    [Theory]
    [InlineData("Deployment", 3)]
    [InlineData("ReplicaSet", 3)]
    [InlineData("StatefulSet", 2)]
    [InlineData("ReplicationController", 3)]
    [InlineData("DaemonSet", 3)]
    public void A_relabelled_pod_keeps_running(string kind, int pods)
    {
        _api.Apply($"{new AppManifest(kind, "app")}");
        var pod = _cluster.Pods[0];
        _api.Merge("Pod", pod.Name, """{"metadata":{"labels":{"app":"debug"}}}""");
        Assert.Equal(pods, _cluster.Ready.Count);
        Assert.Empty(_cluster.Ready.Single(each => each.Metadata.Uid == pod.Metadata.Uid).Metadata.OwnerReferences);
    }

    [Fact]
    public void A_pod_of_another_scheduler_is_left_alone()
    {
        _api.Apply(
            $"{new AppManifest("Pod", "theirs") { PodSpec = "schedulerName: other" }}",
            $"{new AppManifest("Pod", "ours")}"
        );
        Assert.Equal("ours", Assert.Single(_cluster.Ready).Name);
        Assert.Empty(_cluster.Pods.Single(pod => pod.Name == "theirs").Status.Conditions);
    }

    [Fact]
    public void Upstreams_finalizers_go_once_a_claim_and_its_volume_are_unused()
    {
        _api.Apply($"{new AppManifest("StatefulSet", "app") { Replicas = 1, Spec = HasClaim }}");
        var claim = new ResourceKey("PersistentVolumeClaim", Namespace.Default, "data-app-0");
        var volume = _cluster.State.All<Resource>("PersistentVolume").Single().Key;
        Hold(_cluster.State.Find(claim)!, "kubernetes.io/pvc-protection");
        Hold(_cluster.State.Find(volume)!, "kubernetes.io/pv-protection", "example.com/hold");
        _cluster.Write(Delete.Asked(claim), Delete.Asked(volume));
        _cluster.Settle();
        Assert.Single(_cluster.State.Find(claim)!.Metadata.Finalizers);
        Assert.Equal(2, _cluster.State.Find(volume)!.Metadata.Finalizers.Count);

        _api.Merge("StatefulSet", "app", """{"spec":{"replicas":0}}""");
        Assert.Null(_cluster.State.Find(claim));
        Assert.Equal(["example.com/hold"], _cluster.State.Find(volume)!.Metadata.Finalizers);

        void Hold(Resource held, params string[] finalizers) =>
            _cluster.Write(new Update(held with { Metadata = held.Metadata with { Finalizers = finalizers } }));
    }

    [Fact]
    public void Events_and_Leases_do_not_reach_a_plan()
    {
        _api.Apply(
            JsonNode.Parse("""{"apiVersion":"coordination.k8s.io/v1","kind":"Lease","metadata":{"name":"lock"}}""")!
        );
        var lease = _cluster.State.All<Resource>(TransientKinds.Lease).Single();
        var plan = Foresight.Of(_cluster.State, [new Update(lease)], _cluster.Now);
        Assert.Null(plan.State.Find(lease.Key));
    }

    Condition Progressing() => App.Status.Conditions.Find(DeploymentConditions.Progressing)!;

    void SetPodField(string kind, string field) =>
        _api.Merge(kind, "app", """{"spec":{"template":{"spec":{""" + field + "}}}}");

    /// <summary>True if every pod was replaced and that was announced, false if none was.</summary>
    bool Rolls(Action write)
    {
        var before = _cluster.Pods.Select(pod => pod.Metadata.Uid).ToList();
        write();
        var announced = _api.Caused.Count > 0;
        Assert.Equal(2, _cluster.Ready.Count);
        Assert.Equal(announced ? 0 : 2, _cluster.Pods.Count(pod => before.Contains(pod.Metadata.Uid)));
        return announced;
    }
}
