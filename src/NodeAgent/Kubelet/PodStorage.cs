using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Contents;
using Orchestrator.NodeAgent.Volumes;

namespace Orchestrator.NodeAgent.Kubelet;

/// <summary>Finds what a pod keeps on disks.</summary>
/// <param name="usage">Of the node's PersistentVolumes.</param>
sealed class PodStorage(
    PodPlaces places,
    VolumeStore volumes,
    ContentStore contents,
    Func<IEnumerable<VolumeMetrics>> usage
)
{
    public string LayerOf(PodSnapshot pod, ContainerSnapshot container) =>
        DockerRestart.Of(pod.Pod) is { KeepsFiles: true }
            ? places.KeptOf(pod.Uid, container.Spec.Name)
            : places.LayersOf(pod.Uid, PodPlaces.IdOf(pod.Uid, container.Spec.Name, container.Facts.Instances - 1));

    public string LogDirectoryOf(string uid, string container) => Path.Combine(places.LogsOf(uid), container);

    public DirectorySize LogsOf(string uid, string container)
    {
        try
        {
            var files = Array.FindAll(new DirectoryInfo(LogDirectoryOf(uid, container)).GetFiles(), file =>
                file.Exists
            );
            return new(files.Sum(file => file.Length), files.Length);
        }
        catch (DirectoryNotFoundException)
        {
            return default; // the pod has just been removed
        }
    }

    /// <summary>The directories of its own volumes that are not in memory, each named as its volume.</summary>
    public IEnumerable<string> VolumesOf(PodSnapshot pod) => volumes.PlacesOf(pod.Pod, pod.Uid).Where(Directory.Exists);

    /// <summary>Those that have been measured.</summary>
    public IEnumerable<(string Volume, ResourceKey Claim, VolumeMetrics Usage)> ClaimsOf(Pod pod) =>
        from volume in pod.Spec.Volumes
        let name = pod.ClaimOf(volume)?.ClaimName
        where name is not null
        let key = new ResourceKey(PersistentVolumeClaim.KindName, pod.Namespace, name)
        let bound = (contents.Find(key) as PersistentVolumeClaim)?.Spec.VolumeName
        from measured in usage().Where(each => each.Volume == bound).Take(1)
        select (volume.Name, key, measured);
}
