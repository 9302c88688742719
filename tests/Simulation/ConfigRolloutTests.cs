using Orchestrator.ApiServer.Grpc;
using Orchestrator.Manifests;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using static Orchestrator.Simulation.AppManifest;

namespace Orchestrator.Simulation;

/// <summary>Which changes of ConfigMaps and Secrets replace pods. Every step also checks what the apply announced.</summary>
public sealed class ConfigRolloutTests
{
    const string Off = "rollout.orchestrator/on-config-change: 'false'";
    const string Mount = "volumeMounts: [{name: v, mountPath: /v}]";
    const string WholeVolume = "volumes: [{name: v, configMap: {name: store}}]";

    readonly SmallCluster _cluster = new(seed: 1);

    public ConfigRolloutTests() => _cluster.Start(2);

    public static TheoryData<string> Kinds => ["Deployment", "StatefulSet", "DaemonSet"];

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Only_a_key_that_is_read_rolls(string kind)
    {
        _cluster.Apply(Secret("password: one, unused: a"), $"{Reader(kind)}");
        Assert.False(Rolls(Secret("password: one, unused: b")));
        Assert.False(Rolls(Secret("password: one, added: c")));
        Assert.True(Rolls(Secret("password: two")));
        Assert.True(Rolls(Secret("password: one")));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void The_digest_of_a_secret_depends_on_a_key_whose_arrival_or_change_rolls_nothing(string kind)
    {
        _cluster.Write(
            new Create(
                new Namespace
                {
                    Metadata = new() { Name = "kube-system", Uid = "system" },
                }
            )
        );
        _cluster.Apply(Secret("password: one"), $"{Reader(kind)}");
        var (pods, digests) = (Uids(), new HashSet<string> { Digest() });
        foreach (var key in (byte[])[1, 2])
        {
            _cluster.Write(new Delete(Reconcile.RevisionKey.Key));
            _cluster.Settle();
            _cluster.Write(new Create(Reconcile.RevisionKey.Create([key], $"key-{key}")));
            _cluster.Settle();

            Assert.True(digests.Add(Digest()));
            Assert.False(Rolls(Secret($"password: one, unused: x{key}")));
        }

        Assert.Equal(pods, Uids());
        Assert.True(Rolls(Secret("password: two")));

        string Digest() =>
            _cluster
                .State.All<Resource>(kind == "Deployment" ? "ReplicaSet" : "ControllerRevision")
                .Single()
                .Metadata.Annotations["rollout.orchestrator/config-digest"]
                .Split(':')[1];
    }

    [Theory]
    [InlineData("env: [{name: A, valueFrom: {configMapKeyRef: {name: store, key: a}}}]", "", true, false)]
    [InlineData("envFrom: [{configMapRef: {name: store}}]", "", true, true)]
    [InlineData(Mount, WholeVolume, true, true)]
    [InlineData("", WholeVolume, false, false)]
    [InlineData("volumeMounts: [{name: v, mountPath: /v, subPath: ./a}]", WholeVolume, true, false)]
    [InlineData(
        "volumeMounts: [{name: v, mountPath: /v, subPathExpr: '$(X)'}], env: [{name: X, value: a}]",
        WholeVolume,
        true,
        true
    )]
    [InlineData(Mount, "volumes: [{name: v, configMap: {name: store, items: [{key: a, path: x}]}}]", true, false)]
    [InlineData(
        Mount,
        "volumes: [{name: v, projected: {sources: [{configMap: {name: store, items: [{key: b, path: x}]}}]}}]",
        false,
        true
    )]
    [InlineData(
        "volumeMounts: [{name: v, mountPath: /v, subPath: d}]",
        "volumes: [{name: v, configMap: {name: store, items: [{key: a, path: d/x}, {key: b, path: dd/x}]}}]",
        true,
        false
    )]
    [InlineData(
        "volumeMounts: [{name: v, mountPath: /a, subPath: a}, {name: v, mountPath: /b, subPath: b}]",
        WholeVolume,
        true,
        true
    )]
    [InlineData(
        "volumeMounts: [{name: v, mountPath: /a, subPath: a}, {name: v, mountPath: /v}]",
        WholeVolume,
        true,
        true
    )]
    [InlineData("volumeMounts: [{name: v, mountPath: /a, subPath: a/x}]", WholeVolume, false, false)]
    public void A_key_counts_if_a_container_can_see_it(string container, string podSpec, bool readsA, bool readsB)
    {
        _cluster.Apply(
            ConfigMap("a: x, b: x"),
            $"{new AppManifest("StatefulSet", "app") { Container = container, PodSpec = podSpec }}"
        );
        Assert.Equal(readsA, Rolls(ConfigMap("a: new, b: x")));
        Assert.Equal(readsB, Rolls(ConfigMap("a: new, b: new")));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Losing_a_required_secret_or_key_and_getting_it_back_rolls_nothing(string kind)
    {
        _cluster.Apply(Secret("password: one"), $"{Reader(kind)}");
        Assert.False(Rolls(Secret("other: x")));
        Assert.False(Rolls(Secret("password: one")));
        _cluster.Write(new Delete(new ResourceKey("Secret", "default", "store")));
        _cluster.Settle();
        Assert.False(Rolls(Secret("password: one, other: x")));
        Assert.True(Rolls(Secret("password: two")));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void The_annotation_turns_rolling_off_and_rolls_nothing_itself(string kind)
    {
        var off = Reader(kind) with { Annotations = Off };
        _cluster.Apply(Secret("password: one"), $"{Reader(kind)}");
        Assert.False(Rolls($"{off}", Secret("password: two")));
        Assert.False(Rolls(Secret("password: three")));
        Assert.False(Rolls($"{Reader(kind)}"));
        Assert.True(Rolls(Secret("password: four")));
        Assert.True(Rolls($"{off with { Image = "v2" }}"));
    }

    [Fact]
    public void With_rolling_off_a_deployments_pods_read_the_live_configmap()
    {
        var app = new AppManifest("Deployment", "app") { Container = Mount, PodSpec = WholeVolume };
        _cluster.Apply(ConfigMap("a: one"), $"{app}");
        Assert.Equal([("one", true), ("one", true)], Seen());

        Assert.False(Rolls($"{app with { Annotations = Off }}"));
        Assert.False(Rolls(ConfigMap("a: two")));
        Assert.Equal([("two", false), ("two", false)], Seen());

        Assert.False(Rolls($"{app}"));
        Assert.Equal([("two", true), ("two", true)], Seen());

        // A node reads the copy if it is sent one, and else the ConfigMap.
        IEnumerable<(string Value, bool IsCopy)> Seen() =>
            _cluster
                .Pods.Select(pod => pod.Contents(_cluster.State).Select(_cluster.State.Find).OfType<ConfigMap>().Last())
                .Select(map => (map.Data["a"], map.Name != "store"));
    }

    [Fact]
    public void Taking_back_a_stuck_rollout_after_an_unread_change_keeps_the_running_pods()
    {
        var app = Reader("Deployment");
        _cluster.Apply(Secret("password: one"), $"{app}");
        var pods = Uids();
        _cluster.Apply($"{app with { Image = "stuck" }}");
        _cluster.Apply(Secret("password: one, unused: a"));
        _cluster.Apply($"{app}");
        Assert.Equal(pods, Uids());
    }

    [Theory]
    [InlineData("Deployment", "paused: true")]
    [InlineData("StatefulSet", "updateStrategy: {type: OnDelete}")]
    [InlineData("StatefulSet", "updateStrategy: {rollingUpdate: {partition: 2}}")]
    [InlineData("DaemonSet", "updateStrategy: {type: OnDelete}")]
    public void A_held_rollout_is_announced_when_it_is_released(string kind, string hold)
    {
        _cluster.Apply(Secret("password: one"), $"{Reader(kind)}");
        Assert.False(Rolls($"{Reader(kind) with { Spec = hold }}", Secret("password: two")));
        Assert.True(Rolls($"{Reader(kind)}"));
    }

    [Fact]
    public void An_apply_names_each_workload_with_its_causes()
    {
        var (web, db) = (Reader("Deployment") with { Name = "web" }, Reader("StatefulSet") with { Name = "db" });
        _cluster.Apply(Secret("password: one"), $"{web}", $"{db}", $"{new AppManifest("DaemonSet", "other")}");
        var operations = _cluster.Admit(Secret("password: two"), $"{web with { Image = "v2" }}");
        Assert.Equal(
            [("Deployment", "web", true, "secret/store"), ("StatefulSet", "db", false, "secret/store")],
            RolloutMessages
                .Of(_cluster.State, operations, _cluster.Now)
                .Select(each => (each.Kind, each.Name, each.TemplateChanged, each.ChangedConfig.Single()))
        );
    }

    [Theory]
    [InlineData("StatefulSet", "rollout.orchestrator/on-config-change: never", "", "metadata")]
    [InlineData("Job", Off, "", "metadata")]
    [InlineData("Deployment", "", Off, "spec.template.metadata")]
    public void An_annotation_that_would_do_nothing_is_refused(string kind, string own, string onPods, string place)
    {
        var app = new AppManifest(kind, "app") { Annotations = own, PodAnnotations = onPods };
        var problem = Assert.Single(ManifestReader.Read([new ManifestFile("app.yaml", $"{app}")]).Problems);
        Assert.Equal($"{place}.annotations.rollout.orchestrator/on-config-change", problem.Path);
        Assert.StartsWith("app.yaml:1:", problem.ToString(), StringComparison.Ordinal);
    }

    static AppManifest Reader(string kind) => new(kind, "app") { Container = ReadsPassword };

    List<string?> Uids() => [.. _cluster.Pods.Select(pod => pod.Metadata.Uid)];

    /// <summary>Applies; true when every pod was replaced, false when none was.</summary>
    bool Rolls(params string[] documents)
    {
        var before = Uids();
        var announced = RolloutMessages.Of(_cluster.State, _cluster.Admit(documents), _cluster.Now).Any();
        _cluster.Apply(documents);
        Assert.Equal(2, _cluster.Ready.Count);
        Assert.Equal(announced ? 0 : 2, before.Intersect(Uids()).Count());
        return announced;
    }
}
