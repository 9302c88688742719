using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile.Csi;

namespace Orchestrator.Simulation;

/// <summary>Plays a driver's sidecars and its nodes' reports, one step at a time as a test asks.</summary>
sealed class CsiSidecars(SmallCluster cluster, KubernetesClient client)
{
    public const string Driver = "disk.example.com";

    public IReadOnlyList<VolumeAttachment> Attachments =>
        [.. cluster.State.All<Resource>(VolumeAttachment.StorageName).Select(each => new VolumeAttachment(each))];

    /// <summary>As "node:state", in the order of the nodes.</summary>
    public string Attached =>
        string.Join(
            ' ',
            Attachments.Select(each => $"{each.Node}:{(each.IsBeingDeleted ? "detaching" : each.State)}").Order()
        );

    public void Install(string mode = "WaitForFirstConsumer", string driverSpec = "") =>
        client.Apply(
            $"{{apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: {{name: {Driver}}}, spec: {{{driverSpec}}}}}",
            "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: disk}, allowVolumeExpansion: true, "
                + $"provisioner: {Driver}, volumeBindingMode: {mode}}}"
        );

    public void Register(string node, string zone = "a", int maxVolumes = 0)
    {
        NodeDriver driver = new(
            Driver,
            $"id-{node}",
            maxVolumes,
            new Dictionary<string, string> { ["example.com/zone"] = zone }
        );
        var stored = cluster.State.Find<Node>(Node.KindName, "", node)!;
        Write(NodeStorage.Drivers(cluster.State, stored, [driver], () => $"csinode-{node}"));
        Assert.Empty(
            NodeStorage.Drivers(cluster.State, cluster.State.Find<Node>(Node.KindName, "", node)!, [driver], () => "")
        );
    }

    public PersistentVolumeClaim Claim(string name) =>
        cluster.State.Find<PersistentVolumeClaim>(PersistentVolumeClaim.KindName, Namespace.Default, name)!;

    public void Provision(string name, string zone = "a")
    {
        var claim = Claim(name);
        Assert.Equal(Driver, claim.Metadata.Annotations[ExternalClaims.ProvisionerAnnotation]);
        client.Apply(
            $$"""
            apiVersion: v1
            kind: PersistentVolume
            metadata: {name: pvc-{{claim.Metadata.Uid}} }
            spec:
              capacity: {storage: 1Mi}
              accessModes: [{{claim.Spec.AccessModes[0]}}]
              persistentVolumeReclaimPolicy: Delete
              claimRef: {namespace: default, name: {{name}}, uid: {{claim.Metadata.Uid}} }
              csi: {driver: {{Driver}}, volumeHandle: {{name}} }
              nodeAffinity:
                required:
                  nodeSelectorTerms: [matchExpressions: [{key: example.com/zone, operator: In, values: [{{zone}}]}] ]
            """
        );
    }

    /// <summary>The attacher holds each attachment by a finalizer, and the agents say that their pods can move.</summary>
    public void Attach()
    {
        foreach (var each in Attachments.Where(each => !each.IsBeingDeleted))
            client.Merge(
                VolumeAttachment.StorageName,
                each.Stored.Name,
                """{"metadata":{"finalizers":["a.example/b"]}}"""
            );
        Write(
            cluster.Ready.Select(pod => new UpdateStatus(
                pod with
                {
                    Status = pod.Status with { MovableVolumes = true },
                }
            ))
        );
    }

    public void Detach()
    {
        foreach (var each in Attachments.Where(each => each.IsBeingDeleted))
            client.Merge(VolumeAttachment.StorageName, each.Stored.Name, """{"metadata":{"finalizers":null}}""");
    }

    public void Write(IEnumerable<Operation> operations)
    {
        Assert.IsType<Applied>(cluster.Write([.. operations]));
        cluster.Settle();
    }
}
