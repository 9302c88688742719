using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Storage;

/// <summary>A view of a stored CSIDriver. Source: Kubernetes storage.k8s.io/v1.</summary>
/// <param name="stored">Null for a driver without an object, which has the defaults.</param>
public readonly struct CsiDriver(Resource? stored)
{
    public const string StorageName = "CSIDriver.storage.k8s.io";

    public const string CapacityStorageName = "CSIStorageCapacity.storage.k8s.io";

    /// <summary>The key of the volume context that has a pod's service account tokens.</summary>
    public const string TokensAttribute = "csi.storage.k8s.io/serviceAccount.tokens";

    const long DefaultTokenSeconds = 3600;

    readonly FieldView _spec = stored is null ? default : FieldView.Of(stored, "spec");

    public bool AttachRequired => _spec["attachRequired"].Flag ?? true;

    public bool PodInfoOnMount => _spec["podInfoOnMount"].Flag == true;

    public bool RequiresRepublish => _spec["requiresRepublish"].Flag == true;

    /// <summary>Whether the scheduler goes by its CSIStorageCapacity objects.</summary>
    public bool ReportsCapacity => _spec["storageCapacity"].Flag == true;

    /// <summary>None, File, or ReadWriteOnceWithFSType, which an empty one means too.</summary>
    public string FsGroupPolicy => _spec["fsGroupPolicy"].Text;

    /// <summary>The service account tokens that it gets with each NodePublishVolume.</summary>
    public IEnumerable<(string Audience, long Seconds)> TokenRequests =>
        _spec["tokenRequests"]
            .Items.Select(each => (each["audience"].Text, each["expirationSeconds"].Number ?? DefaultTokenSeconds));

    public static ResourceKey KeyOf(string name) => new(StorageName, "", name);

    public static CsiDriver Of(ClusterState state, string name) => new(state.Find(KeyOf(name)));

    /// <summary>
    /// Where a node finds a pod's tokens for a driver among its contents. No stored Secret can have such a name.
    /// </summary>
    public static ResourceKey TokensKey(Pods.Pod pod, string driver) =>
        new(Configuration.Secret.KindName, pod.Namespace, $"csi-tokens:{pod.Metadata.Uid}:{driver}");

    public bool Supports(bool inline) =>
        _spec["volumeLifecycleModes"].Texts is [_, ..] modes
            ? modes.Contains(inline ? "Ephemeral" : "Persistent")
            : !inline;
}
