using System.Text.Json.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Containers;

/// <summary>Lets a container open the devices of the hostPath volumes that <see cref="NodeAccess.Devices"/> lists.</summary>
static class MappedDevices
{
    /// <summary>Call it before the volumes are made, which would put a directory in the place of an unplugged device.</summary>
    /// <exception cref="IOException">The node lacks one.</exception>
    public static void Require(Pod pod)
    {
        if (Of(pod).Select(each => each.Path).FirstOrDefault(path => !NodesAt(path).Any()) is { } missing)
            throw new IOException($"there is no device at {missing}");
    }

    /// <summary>Rules for the container's device cgroup.</summary>
    public static IEnumerable<JsonObject> Rules(Pod pod, Container container) =>
        from device in Of(pod)
        where container.VolumeMounts.Any(mount => mount.Name == device.Volume)
        from node in NodesAt(device.Path)
        select new JsonObject
        {
            ["allow"] = true,
            ["type"] = node.IsBlock ? "b" : "c",
            ["major"] = node.Major,
            ["minor"] = node.Minor,
            ["access"] = device.Access,
        };

    static IEnumerable<(string Volume, string Path, string? Access)> Of(Pod pod) =>
        from listed in ContainerAnnotations.Volumes(pod, NodeAccess.Devices)
        join volume in pod.Spec.Volumes on listed.Key equals volume.Name
        where NodeAccess.IsDeviceAccess(listed.Value)
        select (
            volume.Name,
            volume.HostPath?.Path
                ?? throw new IOException($"{NodeAccess.Devices}: volume {volume.Name} is no hostPath"),
            listed.Value
        );

    static IEnumerable<DeviceNode> NodesAt(string path) => DeviceNode.Below(path).Select(found => found.Node);
}
