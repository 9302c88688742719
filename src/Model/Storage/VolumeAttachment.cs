using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Storage;

/// <summary>A view of a stored VolumeAttachment. Source: Kubernetes storage.k8s.io/v1.</summary>
public sealed class VolumeAttachment(Resource stored)
{
    public const string StorageName = "VolumeAttachment.storage.k8s.io";

    /// <summary>
    /// On those that the cluster has created: <see cref="Wanted"/>, or <see cref="Releasing"/> while the node is asked
    /// to confirm that it has unmounted the volume.
    /// </summary>
    public const string StateAnnotation = "volume.orchestrator/attachment";

    public const string Wanted = "wanted",
        Releasing = "releasing";

    /// <summary>Nothing attaches an iSCSI volume. Its attachment only keeps a second node from mounting it.</summary>
    public const string IscsiAttacher = "kubernetes.io/iscsi";

    // Every node's feed and every pod's change asks.
    static readonly ConditionalWeakTable<object, Index> Indexes = [];

    public Resource Stored => stored;

    public string Attacher => FieldView.Of(stored, "spec")["attacher"].Text;

    public string Node => FieldView.Of(stored, "spec")["nodeName"].Text;

    public string Volume => FieldView.Of(stored, "spec")["source"]["persistentVolumeName"].Text;

    public bool IsAttached => FieldView.Of(stored, "status")["attached"].Flag == true;

    public bool IsBeingDeleted => stored.Metadata.DeletionTimestamp is not null;

    /// <summary>Null on one that somebody else has created.</summary>
    public string? State => stored.Metadata.Annotations.GetValueOrDefault(StateAnnotation);

    /// <summary>What the driver's controller passes on to its node plugin.</summary>
    public IReadOnlyDictionary<string, string> PublishContext =>
        FieldView.Of(stored, "status")["attachmentMetadata"].Map;

    /// <summary>The attacher's last error; empty if there is none.</summary>
    public string Error =>
        FieldView.Of(stored, "status")[IsBeingDeleted ? "detachError" : "attachError"]["message"].Text;

    /// <summary>Who attaches a volume before a node mounts it; null if nobody has to.</summary>
    /// <param name="find">Looks up the CSIDriver.</param>
    public static string? AttacherOf(PersistentVolume volume, Func<ResourceKey, Resource?> find) =>
        ExternalSource.Of(volume.Spec) switch
        {
            CsiSource csi when new CsiDriver(find(CsiDriver.KeyOf(csi.Driver))).AttachRequired => csi.Driver,
            IscsiSource => IscsiAttacher,
            _ => null,
        };

    /// <summary>Named as in Kubernetes, because drivers compute the name too.</summary>
    public static ResourceKey KeyOf(PersistentVolume volume, string attacher, string node)
    {
        var handle = (ExternalSource.Of(volume.Spec) as CsiSource)?.Handle ?? volume.Name;
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(handle + attacher + node));
        return new(StorageName, "", $"csi-{Convert.ToHexStringLower(hash)}");
    }

    public static IEnumerable<VolumeAttachment> OnNode(ClusterState state, string node) =>
        IndexOf(state)?.ByNode[node] ?? [];

    public static IEnumerable<VolumeAttachment> OfVolume(ClusterState state, string volume) =>
        IndexOf(state)?.ByVolume[volume] ?? [];

    static Index? IndexOf(ClusterState state)
    {
        if (!state.Objects.TryGetValue(StorageName, out var objects))
            return null;
        if (Indexes.TryGetValue(objects, out var known))
            return known;
        var all = state.All<Resource>(StorageName).Select(each => new VolumeAttachment(each)).ToList();
        return Indexes.GetOrAdd(objects, new Index(all.ToLookup(each => each.Node), all.ToLookup(each => each.Volume)));
    }

    sealed record Index(ILookup<string, VolumeAttachment> ByNode, ILookup<string, VolumeAttachment> ByVolume);
}
