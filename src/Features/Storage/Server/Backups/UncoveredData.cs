using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Volumes.Backups;

/// <summary>Data that is meant to outlive its pod, and that cluster backups leave out. Pure.</summary>
/// <param name="Subject">A claim, a volume, a pod that writes to it, or its namespace.</param>
sealed record UncoveredData(ResourceKey Subject, string Text, string Fix)
{
    const string OtherMeans = "back it up by other means";

    public static IEnumerable<UncoveredData> All(ClusterState state)
    {
        var covered = BindMount.Covered(state);
        return
        [
            .. state.All<PersistentVolume>(PersistentVolume.KindName).Select(OfVolume).OfType<UncoveredData>(),
            .. state.All<Pod>(Pod.KindName).SelectMany(pod => OfPod(pod, covered)),
            .. from saved in SavedMount.All(state)
            where !covered.Exists(each => each.Contains(saved.Mount)) && !saved.IsAwaited(state)
            select new UncoveredData(
                new(Namespace.KindName, "", saved.Mount.Namespace),
                $"changes since {saved.Taken:u} to {saved.Mount}, which no pod mounts",
                "start its service"
            ),
        ];
    }

    /// <summary>Those of a DaemonSet are the node's own files, unless it is a global service of Compose.</summary>
    public static IEnumerable<BindMount> WritableHostPaths(Pod pod) =>
        pod.Spec.NodeName is { } node
        && (
            pod.Metadata.Controller()?.Kind != DaemonSet.KindName
            || pod.Metadata.Labels.ContainsKey(ComposeNetworks.ProjectLabel)
        )
            ? Writable(pod)
                .Select(each => each.HostPath?.Path)
                .OfType<string>()
                .Select(path => new BindMount(pod.Namespace, node, path))
            : [];

    static IEnumerable<Volume> Writable(Pod pod) =>
        pod.Spec.Volumes.Where(volume =>
            pod.Spec.AllContainers()
                .SelectMany(each => each.VolumeMounts)
                .Any(mount => mount.Name == volume.Name && !mount.ReadOnly)
        );

    static IEnumerable<UncoveredData> OfPod(Pod pod, List<BindMount> covered)
    {
        foreach (var mount in WritableHostPaths(pod).Where(mount => !covered.Exists(each => each.Contains(mount))))
            yield return new(
                pod.Key,
                $"host path {mount.Path} on node {mount.Node}, which pods of {pod.Namespace} can write",
                "keep the data in a claim"
            );
        foreach (var volume in Writable(pod))
        {
            // An inline CSI volume ends with its pod.
            if (ExternalSource.Of(volume, pod.Namespace) is { ReadOnly: false } and not CsiSource and var source)
                yield return new(
                    pod.Key,
                    (source is NfsSource nfs ? $"NFS share {nfs.Server}:{nfs.Path}" : $"iSCSI volume {volume.Name}")
                        + $", which pods of {pod.Namespace} can write",
                    OtherMeans
                );
        }
    }

    static UncoveredData? OfVolume(PersistentVolume volume) =>
        volume switch
        {
            { Status.Phase: VolumePhase.Bound, Spec.ClaimRef: { } claim } => volume.IsBuiltIn()
                ? null
                : new(claim.Key, $"claim {claim.Namespace}/{claim.Name}, whose volume is not built-in", OtherMeans),
            { Spec.PersistentVolumeReclaimPolicy: ReclaimPolicy.Retain }
                when volume.IsBuiltIn() || volume.Status.Phase == VolumePhase.Released => new(
                volume.Key,
                $"volume {volume.Name}, which has no claim",
                "bind it to a claim, or delete it"
            ),
            _ => null,
        };
}
