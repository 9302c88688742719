using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Contents;

namespace Orchestrator.NodeAgent.Volumes;

/// <summary>Carries out <see cref="VolumeOptions"/>.</summary>
static class MountOptions
{
    /// <param name="mounts">Those of the container's spec, in their order.</param>
    /// <exception cref="ContainerConfigException">An option is not allowed.</exception>
    public static IReadOnlyList<ContainerMount> Apply(
        Pod pod,
        Container container,
        IReadOnlyList<ContainerMount> mounts
    ) =>
        pod.Metadata.Annotations.ContainsKey(VolumeOptions.Annotation)
            ? [.. mounts.Zip(container.VolumeMounts, (mount, written) => Apply(pod, written.Name, mount))]
            : mounts;

    static ContainerMount Apply(Pod pod, string name, ContainerMount mount)
    {
        var options = VolumeOptions.Of(pod, name).Where(each => !VolumeOptions.IsForNfs(each)).ToList();
        var empty = pod.Spec.Volumes.First(each => each.Name == name).EmptyDir;
        var isTmpfs = empty?.Medium == "Memory" && options.Remove(VolumeOptions.Tmpfs);
        if (
            options.Find(each => !VolumeOptions.IsFlag(each) && !(isTmpfs && VolumeOptions.IsForTmpfs(each))) is
            { } other
        )
            throw new ContainerConfigException(
                $"{VolumeOptions.Annotation}: volume {name} can't have the option \"{other}\""
            );
        if (isTmpfs && empty?.SizeLimit is { } size)
            options.Add($"size={size.Units}");
        return mount with { Options = options, IsTmpfs = isTmpfs };
    }
}
