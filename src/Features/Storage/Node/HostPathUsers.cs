using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;

namespace Orchestrator.NodeAgent.Volumes;

/// <summary>Which containers write to a Compose project's bind mount.</summary>
static class HostPathUsers
{
    public static bool IsWithin(string path, string directory) =>
        $"{path}/".StartsWith($"{directory.TrimEnd('/')}/", StringComparison.Ordinal);

    /// <summary>A container that mounts a parent, as a monitoring agent does the root, does not count.</summary>
    public static bool Writes(Pod pod, Container container, string path) =>
        pod.Metadata.Labels.ContainsKey(ComposeNetworks.ProjectLabel)
        && pod.Spec.Volumes.Any(volume =>
            volume.HostPath is { } host
            && IsWithin(host.Path, path)
            && container.VolumeMounts.Any(mount => mount.Name == volume.Name && !mount.ReadOnly)
        );
}
