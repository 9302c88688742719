using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Csi;
using Orchestrator.Testing;

namespace Orchestrator.Simulation;

/// <summary>External volumes among all controllers and the scheduler.</summary>
public sealed class CsiTests
{
    const string Mounts = "volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]";

    readonly SmallCluster _cluster = new(Cases.Seed) { FenceSeconds = 10 };
    readonly KubernetesClient _client;
    readonly CsiSidecars _csi;

    public CsiTests()
    {
        _cluster.Start(nodes: 3);
        _client = new(_cluster);
        _csi = new(_cluster, _client);
    }

    string? OnlyNode => Assert.Single(_cluster.Pods).Spec.NodeName;

    [Fact]
    public void A_claim_is_provisioned_for_its_first_pods_node_and_never_becomes_a_directory()
    {
        _csi.Install();
        _client.Apply(Claim(), Pod("a"));
        Assert.Null(OnlyNode);

        _csi.Register("n2");
        Assert.Equal(("n2", "n2"), (OnlyNode, _csi.Claim("data").SelectedNode()));
        _client.Merge(PersistentVolumeClaim.KindName, "data", """{"metadata":{"labels":{"a":"b"}}}""");
        Assert.Equal("n2", _csi.Claim("data").SelectedNode());
        Assert.Empty(_client.List(PersistentVolume.KindName));

        _csi.Provision("data");
        Assert.Equal((ClaimPhase.Bound, null), (_csi.Claim("data").Status.Phase, _csi.Claim("data").NodeName()));
        Assert.Equal("n2:wanted", _csi.Attached);

        _csi.Write([new Delete(_cluster.Pods[0].Key), Delete.Asked(_csi.Claim("data").Key)]);
        Assert.Equal("Released", $"{Assert.Single(_client.List(PersistentVolume.KindName))["status"]!["phase"]}");
        Assert.Empty(Reconcile.Volumes.Reclaim.Due(_cluster.State));
    }

    [Fact]
    public void A_pod_follows_the_topology_of_a_volume_that_is_bound_at_once_within_the_nodes_limit()
    {
        _csi.Install("Immediate");
        _csi.Register("n1");
        _csi.Register("n3", zone: "b", maxVolumes: 1);
        _client.Apply(Claim(), Claim("more"), Pod("a"));
        Assert.Null(OnlyNode);

        _csi.Provision("data", zone: "b");
        _csi.Provision("more", zone: "b");
        _client.Apply(Pod("b").Replace("claimName: data", "claimName: more", StringComparison.Ordinal), Pod("c"));
        Assert.Equal(["n3", null, "n3"], _cluster.Pods.Select(pod => pod.Spec.NodeName));
    }

    [Fact]
    public void A_pod_goes_where_the_driver_reports_room()
    {
        _csi.Install(driverSpec: "storageCapacity: true");
        _csi.Register("n1");
        _csi.Register("n2", zone: "b");
        _client.Apply(Claim(), Pod("a"), Capacity("a", "1Ki"));
        Assert.Null(OnlyNode);
        _client.Apply(Capacity("b", "1Gi"));
        Assert.Equal("n2", OnlyNode);

        static string Capacity(string zone, string room) =>
            $"{{apiVersion: storage.k8s.io/v1, kind: CSIStorageCapacity, metadata: {{name: {zone}}}, capacity: {room}, "
            + $"storageClassName: disk, nodeTopology: {{matchLabels: {{example.com/zone: {zone}}}}}}}";
    }

    [Fact]
    public void A_volume_leaves_a_living_node_only_with_its_consent_and_after_the_attacher()
    {
        var home = Run("Pod");
        var other = home == "n1" ? "n2" : "n1";
        _csi.Write([new Delete(_cluster.Pods[0].Key, GraceSeconds: 0)]);
        var asked = _csi.Attachments[0].Stored;
        _client.Apply(Pod("b", $"nodeName: {other}"));
        _cluster.Advance(TimeSpan.FromMinutes(10));
        Assert.Equal($"{home}:releasing", _csi.Attached);
        Assert.Empty(NodeStorage.Released(_cluster.State, other, asked.Name, asked.Metadata.Revision()));
        Assert.Empty(NodeStorage.Released(_cluster.State, home, asked.Name, asked.Metadata.Revision() - 1));

        _csi.Write(NodeStorage.Released(_cluster.State, home, asked.Name, asked.Metadata.Revision()));
        Assert.Equal($"{home}:detaching", _csi.Attached);
        _csi.Detach();
        Assert.Equal($"{other}:wanted", _csi.Attached);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_volume_of_a_lost_StatefulSet_pod_is_detached_only_after_the_fence(bool isForced)
    {
        var home = Run("StatefulSet");
        var pod = _cluster.Pods[0];
        _cluster.Watched = _ =>
        {
            Assert.True(_csi.Attachments.Count <= 1);
            Assert.True(_csi.Attached.StartsWith(home, StringComparison.Ordinal) || _cluster.HasStopped(pod));
            Assert.True(_csi.Attached != $"{home}:detaching" || _cluster.HasStopped(pod));
        };
        _cluster.Kill(home);
        _cluster.Advance(TimeSpan.FromSeconds(5));
        if (isForced)
            _cluster.Write(new Delete(pod.Key, GraceSeconds: 0));
        _cluster.Advance(TimeSpan.FromSeconds(52));
        Assert.Equal($"{home}:detaching", _csi.Attached);

        _csi.Detach();
        Assert.NotEqual(home, OnlyNode);
        Assert.Equal($"{OnlyNode}:wanted", _csi.Attached);
    }

    [Fact]
    public void The_volume_of_a_pod_without_a_fence_waits_for_the_operator()
    {
        var home = Run("Deployment");
        _cluster.Kill(home);
        _cluster.Advance(TimeSpan.FromMinutes(10));
        Assert.Equal($"{home}:wanted", _csi.Attached);

        _client.Merge(
            Node.KindName,
            home,
            $$$"""{"spec":{"taints":[{"key":"{{{Attachments.OutOfService}}}","effect":"NoExecute"}]}}"""
        );
        _csi.Detach();
        Assert.NotEqual(home, OnlyNode);
        Assert.Equal($"{OnlyNode}:wanted", _csi.Attached);
    }

    [Fact]
    public void An_expansion_ends_when_a_node_that_has_the_volume_reports_its_size()
    {
        var home = Run("Pod");
        _client.Merge(
            PersistentVolume.KindName,
            _csi.Claim("data").Spec.VolumeName!,
            """{"spec":{"capacity":{"storage":"2Mi"}}}"""
        );
        _client.Merge(
            PersistentVolumeClaim.KindName,
            "data",
            """{"status":{"conditions":[{"type":"FileSystemResizePending","status":"True"}]}}""",
            "status"
        );
        Assert.Empty(Expanded("n9", ""));
        _csi.Write(Expanded(home, "no room"));
        Assert.Empty(Expanded(home, "no room"));
        Assert.Equal("no room", $"{Status()["conditions"]![1]!["message"]}");

        _csi.Write(Expanded(home, ""));
        Assert.Equal(("2Mi", null), ($"{Status()["capacity"]!["storage"]}", Status()["conditions"]));

        IEnumerable<Operation> Expanded(string node, string error) =>
            NodeStorage.Expanded(_cluster.State, node, _csi.Claim("data"), 2 << 20, error, _cluster.Now);

        System.Text.Json.Nodes.JsonNode Status() => _client.Get(PersistentVolumeClaim.KindName, "data")["status"]!;
    }

    [Fact]
    public void An_nfs_volume_is_bound_at_once_and_serves_pods_on_all_nodes()
    {
        _client.Apply(
            "{apiVersion: v1, kind: PersistentVolume, metadata: {name: files}, spec: {capacity: {storage: 1Gi}, "
                + "accessModes: [ReadWriteMany], storageClassName: disk, nfs: {server: files.invalid, path: /}}}",
            Claim(mode: "ReadWriteMany")
        );
        Assert.Equal("files", _csi.Claim("data").Spec.VolumeName);
        _client.Apply(new AppManifest("DaemonSet", "all") { PodSpec = Mounts }.ToString());
        Assert.Equal(3, _cluster.Ready.Count);
        Assert.Empty(_csi.Attachments);
    }

    [Fact]
    public void An_ephemeral_volume_has_a_claim_of_its_own_that_goes_with_the_pod()
    {
        const string Ephemeral =
            "volumes: [{name: tmp, ephemeral: {volumeClaimTemplate: {spec: "
            + "{accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}}}]";
        _client.Apply(Claim("a-tmp"), new AppManifest("Pod", "a") { PodSpec = Ephemeral }.ToString());
        Assert.Null(OnlyNode);

        _csi.Write([new Delete(_csi.Claim("a-tmp").Key)]);
        Assert.Equal(OnlyNode, _csi.Claim("a-tmp").NodeName());
        Assert.Single(_cluster.Ready);

        _csi.Write([new Delete(_cluster.Pods[0].Key)]);
        Assert.Empty(_client.List(PersistentVolumeClaim.KindName));
        Assert.Single(Reconcile.Volumes.Reclaim.Due(_cluster.State));
    }

    [Theory]
    [InlineData("Deployment")]
    [InlineData("StatefulSet")]
    public void A_change_of_an_external_volume_rolls(string kind)
    {
        _cluster.Apply(App("a"));
        var first = Revision();

        _cluster.Apply(App("b"));
        Assert.NotEqual(first, Revision());
        Assert.Equal(new NfsSource("b", "/"), ExternalSource.Of(_cluster.Pods.Single().Spec.Volumes[0], ""));
        _cluster.Apply(App("a"));
        Assert.Equal(first, Revision());

        string App(string server) =>
            new AppManifest(kind, "app")
            {
                Replicas = 1,
                PodSpec = $"volumes: [{{name: data, nfs: {{server: {server}, path: /}}}}]",
            }.ToString();

        string Revision() => RevisionOf(Assert.Single(_cluster.Ready));

        static string RevisionOf(Pod pod) =>
            pod.Metadata.Labels.GetValueOrDefault("pod-template-hash") ?? pod.Metadata.Labels[ControllerRevision.Label];
    }

    [Fact]
    public void A_deleted_pod_on_a_silent_node_keeps_its_NFS_volume_from_a_second_writer()
    {
        _client.Apply(
            "{apiVersion: v1, kind: PersistentVolume, metadata: {name: nas}, spec: {storageClassName: disk, "
                + "accessModes: [ReadWriteOnce], capacity: {storage: 1Mi}, nfs: {server: nas, path: /}}}",
            Claim(),
            new AppManifest("Deployment", "app") { Replicas = 1, PodSpec = Mounts }.ToString()
        );
        var node = OnlyNode!;
        _cluster.Kill(node);
        _cluster.Write(new Delete(_cluster.Pods[0].Key));
        _cluster.Advance(TimeSpan.FromMinutes(10));
        Assert.Equal([null, node], _cluster.Pods.Select(pod => pod.Spec.NodeName).Order());

        _cluster.Revive(node);
        _cluster.Settle();
        Assert.True(Assert.Single(_cluster.Pods).IsReady());
    }

    /// <summary>One pod with an attached volume that every node reaches.</summary>
    /// <returns>Its node.</returns>
    string Run(string kind)
    {
        _csi.Install();
        foreach (var node in (string[])["n1", "n2", "n3"])
            _csi.Register(node);
        var failover = kind == StatefulSet.KindName ? $"{AutomaticFailover.Annotation}: 'true'" : "";
        _client.Apply(
            Claim(),
            new AppManifest(kind, "app")
            {
                Replicas = 1,
                PodAnnotations = failover,
                PodSpec = Mounts,
            }.ToString()
        );
        _csi.Provision("data");
        _csi.Attach();
        return OnlyNode!;
    }

    static string Claim(string name = "data", string mode = "ReadWriteOnce") =>
        $"{{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {{name: {name}}}, spec: {{storageClassName: disk, "
        + $"accessModes: [{mode}], resources: {{requests: {{storage: 1Mi}}}}}}}}";

    static string Pod(string name, string spec = "") =>
        new AppManifest("Pod", name) { PodSpec = AppManifest.Fields(Mounts, spec) }.ToString();
}
