using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Contents;
using Orchestrator.NodeAgent.Devices.Cdi;
using Orchestrator.NodeAgent.Devices.Protocol;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Devices;

/// <summary>The pod lifecycle's seam to devices.</summary>
sealed class PodDevices(DeviceInventory inventory, DevicePlugins plugins, IReadOnlyList<string> cdiDirectories)
{
    const string CdiAnnotationPrefix = "cdi.k8s.io/";

    /// <summary>Call it before each creation of a container.</summary>
    /// <param name="runDirectory">The pod's, which is gone after a reboot.</param>
    /// <exception cref="IOException">The container has to wait.</exception>
    public async Task<DeviceSettings> PrepareAsync(
        Pod pod,
        Container container,
        string runDirectory,
        CancellationToken cancel
    )
    {
        DeviceSettings settings = new();
        List<string> cdiNames = [];
        foreach (var resource in DeviceGrant.ResourcesOf(container))
        {
            inventory.RequireIntact();
            if (inventory.Find(resource) is not { } pool)
                continue; // patched into the node: only counted
            var cache = Path.Combine(runDirectory, "devices", container.Name, resource);
            var allocation = await AllocateAsync(pod, container, pool, cache, cancel);
            settings.Edits.Add(EditsOf(allocation));
            cdiNames.AddRange(allocation.CdiDevices.Select(device => device.Name));
            foreach (var (key, value) in allocation.Annotations)
            {
                if (key.StartsWith(CdiAnnotationPrefix, StringComparison.Ordinal))
                    cdiNames.AddRange(value.Split(','));
                else
                    settings.Annotations[key] = value;
            }
        }

        if (cdiNames.Count > 0)
            settings.Edits.Add(CdiRegistry.Resolve(cdiDirectories, cdiNames));
        return settings;
    }

    /// <summary>The response is cached, so that a container restarts while its plugin is down.</summary>
    async Task<Allocation> AllocateAsync(
        Pod pod,
        Container container,
        DevicePool pool,
        string cache,
        CancellationToken cancel
    )
    {
        var allocation = File.Exists(cache)
            ? Allocation.Parser.ParseFrom(await File.ReadAllBytesAsync(cache, cancel))
            : null;

        // No resource name has a plus sign.
        var preStartMarker = cache + "+pre-start";
        if (plugins.Find(pool.Resource) is not { } plugin)
        {
            return allocation is not null && !File.Exists(preStartMarker)
                ? allocation
                : throw new ContainerConfigException($"waiting for the device plugin of {pool.Resource}");
        }

        var held = inventory.Held(pool.Resource);
        var preferred = held.Any(each => each.PodUid == pod.Metadata.Uid)
            ? []
            : await plugin.PreferAsync(pool.Free(held), pool.Request(pod).Count, cancel);
        DeviceIds ids = new() { Ids = { inventory.Grant(pod, pool.Resource, preferred).IdsOf(pod.Spec, container) } };
        if (ids.Ids.FirstOrDefault(id => !pool.IsHealthy(id)) is { } unhealthy)
            throw pool.Unhealthy(unhealthy);
        if (allocation is null)
        {
            allocation = await plugin.AllocateAsync(ids, cancel);
            PrivateDirectory.Make(Path.GetFullPath(Path.Combine(cache, "..")));
            if (plugin.Options.NeedsPreStart)
                await File.WriteAllBytesAsync(preStartMarker, [], cancel);
            DurableFile.Replace(cache, allocation.ToByteArray());
        }

        await plugin.PreStartAsync(ids, cancel);
        return allocation;
    }

    static ContainerEdits EditsOf(Allocation allocation) =>
        new()
        {
            Env = [.. allocation.Env.Select(each => $"{each.Key}={each.Value}")],
            DeviceNodes = [.. allocation.Nodes.SelectMany(NodesOf)],
            Mounts =
            [
                .. allocation.Mounts.Select(mount => new CdiMount(
                    mount.HostPath,
                    mount.ContainerPath,
                    ["rbind", "rprivate", mount.ReadOnly ? "ro" : "rw"]
                )),
            ],
        };

    /// <summary>A directory stands for the devices in it. As under containerd, they keep the host's owners.</summary>
    static List<CdiNode> NodesOf(AllocatedNode asked)
    {
        var source = asked.HostPath.TrimEnd('/');
        var target = asked.ContainerPath is "" ? source : asked.ContainerPath.TrimEnd('/');
        List<CdiNode> nodes =
        [
            .. DeviceNode
                .Below(source)
                .Select(found => new CdiNode(
                    target + found.Path[source.Length..],
                    found.Path,
                    asked.Permissions,
                    Uid: found.Node.Uid,
                    Gid: found.Node.Gid
                )),
        ];
        return nodes.Count > 0 ? nodes : throw new IOException($"there is no device at {asked.HostPath}");
    }
}
