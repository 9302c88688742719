using System.Text.Json.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.ServiceAccounts;
using Orchestrator.Testing;
using Record = Orchestrator.Model.Meta.Record;

namespace Orchestrator.Simulation;

/// <summary>A workload's annotations decide how it behaves, and the tool that created it does not.</summary>
public sealed class WorkloadSettingsTests : ControllerScenario
{
    const string Forbids = "orchestrator/no-new-privileges: 'true'";

    const string Stray =
        "{apiVersion: v1, kind: Pod, metadata: {name: stray, labels: {app: app}}, spec: {containers: [{name: main, image: v1}]}}";

    public static TheoryData<string> Kinds =>
        ["Deployment", "ReplicaSet", "ReplicationController", "StatefulSet", "DaemonSet", "Job", "Pod"];

    IEnumerable<bool?> Escalation =>
        Cluster.Pods.Select(pod => pod.Spec.Containers[0].SecurityContext?.AllowPrivilegeEscalation).Distinct();

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Orch_apply_writes_the_settings(string kind)
    {
        Cluster.Apply($"{new AppManifest(kind, "app")}");

        var app = Cluster.State.All<Resource>(kind).Single();
        Assert.All(WorkloadSettings.Of(app), name =>
            Assert.Equal("'true'", Shown(kind, "app", "metadata", "annotations", name))
        );
        Assert.Equal([false], Escalation);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Kubectl_may_write_them_too(string kind)
    {
        Api.Apply($"{new AppManifest(kind, "app") { Annotations = Forbids }}");

        Assert.Equal([false], Escalation);
    }

    [Theory]
    [InlineData(true, "", "", null)]
    [InlineData(false, "orchestrator/no-new-privileges: 'false'", "", null)]
    [InlineData(false, "", "securityContext: {allowPrivilegeEscalation: true}", true)]
    [InlineData(false, "", "securityContext: {privileged: true}", null)]
    public void Escalation_stays_allowed(bool throughKubernetes, string annotations, string container, bool? field)
    {
        Apply(
            throughKubernetes,
            $"{new AppManifest("Deployment", "app") { Annotations = annotations, Container = container }}"
        );

        Assert.Equal([field], Escalation);
    }

    [Fact]
    public void The_pods_of_a_CronJob_follow_its_setting()
    {
        Cluster.Apply(
            "{apiVersion: batch/v1, kind: CronJob, metadata: {name: tick}, spec: {schedule: '* * * * *', jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: v1}]}}}}}}"
        );
        Wait(80);

        Assert.Equal([false], Escalation);
    }

    [Fact]
    public void A_setting_that_a_manifest_drops_is_on_again_and_one_that_is_removed_is_off()
    {
        var app = new AppManifest("StatefulSet", "app");
        Cluster.Apply($"{app with { Annotations = $"{AutomaticFailover.Annotation}: 'false'" }}");
        Assert.False(FailsOver());
        Cluster.Apply($"{app}");
        Assert.True(FailsOver());
        Api.Merge(
            "StatefulSet",
            "app",
            $$$"""{"metadata":{"annotations":{"{{{AutomaticFailover.Annotation}}}":null}} }"""
        );
        Assert.False(FailsOver());
        Cluster.Apply($"{app with { Replicas = 3 }}");
        Assert.False(FailsOver());

        bool FailsOver() =>
            AutomaticFailover.IsOn(Stored<StatefulSet>("app"), Stored<StatefulSet>("app").Spec.Template);
    }

    [Fact]
    public void Both_tools_get_the_same_pods_from_the_same_changes()
    {
        const string Settings =
            $"{Forbids}, rollout.orchestrator/on-config-change: 'true', rollout.orchestrator/auto-rollback: 'true'";
        string[] kinds = ["Deployment", "ReplicaSet", "StatefulSet", "DaemonSet"],
            images = ["v1", "v2", "crash"];
        for (var i = 0; i < Cases.Or(quick: 12, full: 300); i++)
            Assert.Equal(Run(Cases.Seed ^ i, throughKubernetes: true), Run(Cases.Seed ^ i, throughKubernetes: false));

        List<string> Run(int seed, bool throughKubernetes)
        {
            var (random, cluster) = (new Random(seed), new SmallCluster(seed));
            cluster.Start(nodes: 2);
            var kind = kinds[random.Next(kinds.Length)];
            var app = new AppManifest(kind, "app")
            {
                Container = AppManifest.ReadsPassword,
                Spec = "minReadySeconds: 5", // or chance decides whether a crashing pod's one ready second counts
                Annotations = kind switch
                {
                    "ReplicaSet" => Forbids,
                    "StatefulSet" => $"{Settings}, {AutomaticFailover.Annotation}: 'true'",
                    _ => Settings,
                },
            };
            List<string> seen = [];
            for (var step = 0; step < 5; step++)
            {
                app = app with { Replicas = random.Next(1, 4), Image = images[random.Next(images.Length)] };
                string[] documents = [AppManifest.Secret($"password: p{random.Next(2)}"), $"{app}"];
                var before = cluster.Pods.Select(pod => pod.Metadata.Uid).ToList();
                if (throughKubernetes)
                    new KubernetesClient(cluster).Apply(documents);
                else
                    Array.ForEach(documents, each => cluster.Apply(each));
                cluster.Advance(TimeSpan.FromSeconds(150));
                var pods = cluster.Pods.Select(pod =>
                    (
                        pod.Spec.Containers[0].Image,
                        pod.Spec.Containers[0].SecurityContext?.AllowPrivilegeEscalation,
                        pod.Spec.Tolerations.Count,
                        // How far a failing rollout gets depends on the simulation's random delays.
                        Stays: app.Image != "crash" && before.Contains(pod.Metadata.Uid)
                    )
                );
                seen.Add($"ORCH_SEED={seed} {kind}: {string.Join(' ', pods.Order())}");
            }

            return seen;
        }
    }

    [Theory]
    [InlineData("Deployment")]
    [InlineData("ReplicaSet")]
    [InlineData("StatefulSet")]
    [InlineData("DaemonSet")]
    public void An_upgrade_writes_the_settings_and_leaves_all_pods_alone(string kind)
    {
        RunServerOf(ClusterVersion.Previous);
        Cluster.Apply(Stray, $"{new AppManifest(kind, "app")}");
        var pods = Cluster.Pods.Select(pod => (pod.Metadata.Uid, pod.Metadata.Controller()?.Uid)).ToList();
        Assert.True(Cluster.State.All<Resource>(kind).Single().IsLegacy());

        RunServerOf(ClusterVersion.Own);

        var app = Cluster.State.All<Resource>(kind).Single();
        Assert.False(app.IsLegacy());
        Assert.All(WorkloadSettings.Of(app), name => Assert.Equal("true", app.Metadata.Annotations[name]));
        Assert.Equal(pods, Cluster.Pods.Select(pod => (pod.Metadata.Uid, pod.Metadata.Controller()?.Uid)));
        Delete(Cluster.Pods.First(pod => pod.Name != "stray"));
        var replacement = Assert.Single(Cluster.Pods, pod => !pod.IsLegacy());
        Assert.False(replacement.Spec.Containers[0].SecurityContext?.AllowPrivilegeEscalation);
    }

    [Fact]
    public void A_workload_that_ran_without_its_account_gets_one_without_a_token()
    {
        RunServerOf(ClusterVersion.Previous);
        Cluster.Write(
            new Create(
                new Record
                {
                    Metadata = new() { Name = TokenMount.Enabled.Name, Uid = "accounts" },
                }
            )
        );
        Cluster.Apply(
            $"{new AppManifest("Deployment", "app") { Replicas = 1, PodSpec = "serviceAccountName: robot" }}"
        );

        RunServerOf(ClusterVersion.Own);
        Delete(Assert.Single(Cluster.Pods));

        var pod = Assert.Single(Cluster.Ready);
        Assert.False(TokenMount.LacksAccount(Cluster.State, pod));
        Assert.Empty(pod.Spec.Tokens());
    }

    [Fact]
    public void An_account_that_was_deleted_to_revoke_its_tokens_does_not_come_back()
    {
        RunServerOf(ClusterVersion.Previous);
        Record accounts = new()
        {
            Metadata = new() { Name = TokenMount.Enabled.Name, Uid = "accounts" },
        };
        Cluster.Write(new Create(accounts));
        Cluster.Apply("{apiVersion: v1, kind: ServiceAccount, metadata: {name: robot}}");
        Cluster.Apply(
            $"{new AppManifest("Deployment", "app") { Replicas = 1, PodSpec = "serviceAccountName: robot" }}"
        );
        var pod = Assert.Single(Cluster.Ready);
        Assert.NotEmpty(pod.Spec.Tokens());
        Delete(Cluster.State.Find(pod.ServiceAccountKey())!);

        RunServerOf(ClusterVersion.Own);

        Assert.Null(Cluster.State.Find(pod.ServiceAccountKey()));
        Assert.Equal(pod.Metadata.Uid, Assert.Single(Cluster.Ready).Metadata.Uid);
    }

    [Fact]
    public void A_pod_that_waited_for_a_quota_before_the_upgrade_still_does()
    {
        RunServerOf(ClusterVersion.Previous);
        Cluster.Apply("{apiVersion: v1, kind: ResourceQuota, metadata: {name: q}, spec: {hard: {cpu: 15m}}}");
        Cluster.Apply($"{new AppManifest("Pod", "first")}", $"{new AppManifest("Pod", "second")}");

        RunServerOf(ClusterVersion.Own);

        Cluster.Exit(Assert.Single(Cluster.Ready), 0);
        Assert.Single(Cluster.Ready);
    }

    [Fact]
    public void A_setting_that_the_previous_release_would_ignore_is_rejected_beside_it()
    {
        RunServerOf(ClusterVersion.Previous);

        Assert.Contains(
            "once all servers are upgraded",
            Api.Rejection($"{new AppManifest("Deployment", "app") { Annotations = Forbids }}"),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("", "fast")]
    [InlineData("storageClassName: '', ", null)]
    public void A_claim_template_gets_the_default_class_unless_it_asks_for_none(string field, string? chosen)
    {
        Cluster.Apply(
            "{apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: rancher.io/local-path, "
                + "metadata: {name: fast, annotations: {storageclass.kubernetes.io/is-default-class: 'true'}}}"
        );
        var claims = AppManifest.HasClaim.Replace("accessModes", $"{field}accessModes", StringComparison.Ordinal);

        Cluster.Apply($"{new AppManifest("StatefulSet", "app") { Replicas = 1, Spec = claims }}");

        var other = AppManifest.HasClaim.Replace(
            "accessModes",
            "storageClassName: '', accessModes",
            StringComparison.Ordinal
        );
        foreach (var again in (string[])[other, AppManifest.HasClaim])
            Cluster.Apply($"{new AppManifest("StatefulSet", "app") { Replicas = 1, Spec = again }}");

        var name = Stored<Model.Storage.PersistentVolumeClaim>("data-app-0").Spec.StorageClassName;
        Assert.Equal(chosen, name is "" ? null : name);
    }

    void RunServerOf(Version release)
    {
        Record server = new()
        {
            Metadata = new() { Name = $"{ClusterVersion.RecordPrefix}s1", Uid = "s1" },
            Data = new JsonObject { ["Version"] = $"{release}.0" }.ToJsonString(),
        };
        Assert.IsType<Applied>(
            Cluster.Write(Cluster.State.Find(server.Key) is null ? new Create(server) : new Update(server))
        );
        Cluster.Settle();
    }
}
