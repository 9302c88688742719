using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile.Volumes;

namespace Orchestrator.Simulation;

/// <summary>Where hostPath volumes, allowed topologies and label keys of affinities put pods.</summary>
public sealed class PlacementFieldTests : ControllerScenario
{
    const string MountsData = "volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]";
    const string OnSecondNode =
        "nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: NotIn, values: [n1]}]}]}}";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_hostPath_volume_is_bound_at_once_and_stays_on_the_node_of_its_first_pod(bool throughKubernetes)
    {
        Apply(throughKubernetes, Volume("ReadWriteOnce"), Claim("ReadWriteOnce"));
        Apply(throughKubernetes, Claim("ReadWriteOnce"));
        var claim = Stored<PersistentVolumeClaim>("data");
        Assert.Equal((ClaimPhase.Bound, "disk"), (claim.Status.Phase, claim.Spec.VolumeName));

        Apply(throughKubernetes, Pod("first", "nodeSelector: {kubernetes.io/hostname: n2}"));
        Assert.Contains(Stored<PersistentVolume>("disk").Key, Stored<Pod>("first").Contents(Cluster.State));
        Delete(Stored<Pod>("first"));
        Apply(throughKubernetes, Pod("second"), Pod("third", "nodeSelector: {kubernetes.io/hostname: n1}"));

        Assert.Equal(["n2", null], Cluster.Pods.Select(pod => pod.Spec.NodeName));
    }

    [Theory]
    [InlineData("", "n1 n2")]
    [InlineData(OnSecondNode, "n2")]
    public void A_shared_one_serves_every_node_that_it_allows(string affinity, string nodes)
    {
        Api.Apply(Volume("ReadWriteMany", affinity), Claim("ReadWriteMany"));

        Api.Apply($"{new AppManifest("DaemonSet", "app") { PodSpec = MountsData }}");

        Assert.Equal(nodes, string.Join(' ', Cluster.Ready.Select(pod => pod.Spec.NodeName).Order()));
    }

    [Fact]
    public void Its_files_are_never_reclaimed()
    {
        Api.Apply(Volume("ReadWriteOnce", "persistentVolumeReclaimPolicy: Delete"), Claim("ReadWriteOnce"));

        Delete(Stored<PersistentVolumeClaim>("data"));

        Assert.Equal(VolumePhase.Released, Stored<PersistentVolume>("disk").Status.Phase);
        Assert.Empty(Reclaim.Due(Cluster.State));
    }

    [Fact]
    public void A_block_claim_gets_no_directory()
    {
        Api.Apply(Volume("ReadWriteOnce"), Claim("ReadWriteOnce", "volumeMode: Block"), Pod("first"));

        Assert.Null(Stored<PersistentVolumeClaim>("data").Spec.VolumeName);
        Assert.Empty(Cluster.Ready);
    }

    [Fact]
    public void A_class_provisions_only_in_its_allowed_topologies()
    {
        Api.Apply(
            "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: manual}, provisioner: orchestrator/local, allowedTopologies: [{matchLabelExpressions: [{key: kubernetes.io/hostname, values: [n2]}]}]}",
            Claim("ReadWriteOnce"),
            Pod("first")
        );

        Assert.Equal("n2", Stored<PersistentVolumeClaim>("data").NodeName());
    }

    [Theory]
    [InlineData("matchLabelKeys", "a a a b", "a a b")]
    [InlineData("mismatchLabelKeys", "a a b b c", "a a b b")]
    public void Anti_affinity_tells_pods_apart_by_their_own_label(string field, string tenants, string placed)
    {
        var term = $"{{topologyKey: kubernetes.io/hostname, labelSelector: {{}}, {field}: [app]}}";
        var spec = $"affinity: {{podAntiAffinity: {{requiredDuringSchedulingIgnoredDuringExecution: [{term}]}}}}";

        foreach (var tenant in tenants.Split(' ').CountBy(each => each))
            Cluster.Apply($"{new AppManifest("Deployment", tenant.Key) { Replicas = 1, PodSpec = spec }}");
        foreach (var tenant in tenants.Split(' ').CountBy(each => each))
            Cluster.Apply($"{new AppManifest("Deployment", tenant.Key) { Replicas = tenant.Value, PodSpec = spec }}");

        Assert.Equal(placed, string.Join(' ', Cluster.Ready.Select(pod => pod.Metadata.Labels["app"])));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Preemption_spares_the_higher_priority(bool throughKubernetes)
    {
        foreach (var (priority, cpu) in ((int, string)[])[(1, "800m"), (2, "1200m"), (3, "1600m"), (4, "2")])
        {
            var spec = $"priorityClassName: p{priority}, nodeSelector: {{kubernetes.io/hostname: n1}}";
            Apply(
                throughKubernetes,
                $"{{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {{name: p{priority}}}, "
                    + $"value: {priority}}}",
                $"{new AppManifest("Pod", $"p{priority}") { Cpu = cpu, PodSpec = spec }}"
            );
        }

        Assert.Equal("p3 p4", string.Join(' ', Cluster.Ready.Select(pod => pod.Name)));
    }

    [Theory]
    [InlineData("Pod", true)]
    [InlineData("Deployment", true)]
    [InlineData("Pod", false)]
    public void Label_keys_are_merged_once_into_pods(string kind, bool throughKubernetes)
    {
        const string Spec =
            "topologySpreadConstraints: [{maxSkew: 1, topologyKey: kubernetes.io/hostname, "
            + "whenUnsatisfiable: DoNotSchedule, labelSelector: {}, matchLabelKeys: [app]}]";
        const string Bare =
            "{apiVersion: v1, kind: Pod, metadata: {name: web, labels: {app: web}}, "
            + $"spec: {{containers: [{{name: a, image: a}}], {Spec}}}}}";

        Apply(throughKubernetes, kind == "Pod" ? Bare : $"{new AppManifest(kind, "web") { PodSpec = Spec }}");

        var merged = Cluster.Ready[0].Spec.TopologySpreadConstraints[0].LabelSelector?.MatchExpressions ?? [];
        Assert.Equal("web", string.Concat(merged.SelectMany(each => each.Values)));
    }

    [Fact]
    public void Adding_label_keys_rolls_a_workload_of_orch_apply()
    {
        Cluster.Apply(App(""));

        Cluster.Apply(App(", matchLabelKeys: [pod-template-hash]"));

        Assert.Equal(2, Cluster.Ready.Count);
        Assert.All(Cluster.Pods, pod =>
            Assert.NotEmpty(pod.Spec.Affinity!.PodAntiAffinity!.Terms().Single().MatchLabelKeys)
        );

        static string App(string keys)
        {
            var term = $"{{topologyKey: kubernetes.io/hostname, labelSelector: {{matchLabels: {{app: other}}}}{keys}}}";
            var spec = $"affinity: {{podAntiAffinity: {{requiredDuringSchedulingIgnoredDuringExecution: [{term}]}}}}";
            return $"{new AppManifest("Deployment", "app") { PodSpec = spec }}";
        }
    }

    static string Pod(string name, string spec = "") =>
        $"{new AppManifest("Pod", name) { PodSpec = AppManifest.Fields(MountsData, spec) }}";

    static string Volume(string mode, string more = "") =>
        Storage("PersistentVolume", "disk", mode, "capacity: {storage: 2Gi}, hostPath: {path: /mnt/data}", more);

    static string Claim(string mode, string more = "") =>
        Storage("PersistentVolumeClaim", "data", mode, "resources: {requests: {storage: 1Gi}}", more);

    static string Storage(string kind, string name, string mode, params string[] fields) =>
        $"{{apiVersion: v1, kind: {kind}, metadata: {{name: {name}}}, spec: {{storageClassName: manual, accessModes: [{mode}], {AppManifest.Fields(fields)}}}}}";
}
