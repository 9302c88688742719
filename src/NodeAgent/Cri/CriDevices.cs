using Orchestrator.NodeAgent.Contents;
using Orchestrator.NodeAgent.Cri.Protocol;
using Orchestrator.NodeAgent.Devices;
using Orchestrator.NodeAgent.Devices.Cdi;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Cri;

/// <summary>Adds what device plugins and CDI ask for to a container, as far as CRI can say it.</summary>
static class CriDevices
{
    static readonly string[] BindOptions = ["bind", "rbind", "private", "rprivate", "ro", "rw"];

    /// <exception cref="ContainerConfigException">It can't.</exception>
    public static void Apply(CriContainerConfig config, DeviceSettings settings)
    {
        var edits = settings.Edits;
        if (edits.Hooks is [var hook, ..])
            throw Unsupported($"the hook {hook.Path}");
        config.Annotations.Add(settings.Annotations);
        // The last of a name counts.
        config.Envs.Add(
            edits.Env.Select(each => each.Split('=', 2)).Select(pair => new KeyValue { Key = pair[0], Value = pair[1] })
        );
        config.Linux.SecurityContext.SupplementalGroups.Add(
            edits.AdditionalGids.Except([0u]).Select(group => (long)group)
        );
        config.Devices.Add(edits.DeviceNodes.Select(Device));
        var taken = config.Mounts.Select(each => each.ContainerPath.TrimEnd('/')).ToHashSet();
        config.Mounts.Add(edits.Mounts.Where(each => !taken.Contains(each.ContainerPath.TrimEnd('/'))).Select(Mount));
    }

    static CriDevice Device(CdiNode node)
    {
        var source = node.HostPath is { Length: > 0 } path ? path : node.Path;
        var host = DeviceNode.At(source) ?? throw new IOException($"there is no device at {source}");
        var isCopy =
            (node.Major == 0 || (node.Major, node.Minor) == (host.Major, host.Minor))
            && (node.Uid ?? host.Uid, node.Gid ?? host.Gid) == (host.Uid, host.Gid)
            && (node.FileMode is not { } mode || ((mode ^ (uint)host.Mode) & 0b111_111_111) == 0);
        return isCopy && node.Permissions != "none"
            ? new()
            {
                ContainerPath = node.Path,
                HostPath = source,
                Permissions = node.Permissions is null or "" ? "rwm" : node.Permissions,
            }
            : throw Unsupported($"other numbers, owners or permissions than {source} has");
    }

    static CriMount Mount(CdiMount mount)
    {
        var options = mount.Options ?? [];
        return mount.Type is null or "" or "bind" && options.All(BindOptions.Contains)
            ? new()
            {
                ContainerPath = mount.ContainerPath,
                HostPath = mount.HostPath,
                Readonly = options.Contains("ro"),
            }
            : throw Unsupported($"more than a plain bind mount at {mount.ContainerPath}");
    }

    static ContainerConfigException Unsupported(string what) =>
        new($"a device needs {what}, which a node with containerd does not support");
}
