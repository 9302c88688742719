using Microsoft.Extensions.Logging;
using Orchestrator.NodeAgent.Contents;
using Orchestrator.NodeAgent.Devices;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.NodeAgent.Uplink;
using Orchestrator.NodeAgent.Volumes.Csi;

namespace Orchestrator.NodeAgent.Volumes.External;

/// <summary>Puts together what an agent needs for external volumes.</summary>
sealed record NodeStorageParts(ExternalVolumes Volumes, PluginRegistry Plugins, VolumeUpkeep Upkeep)
{
    public static NodeStorageParts Create(
        NodeAgentOptions options,
        KubeletDirectory kubelet,
        DevicePlugins devicePlugins,
        ContentStore contents,
        NodeLease lease,
        TimeProvider time,
        ILogger log
    )
    {
        if (options.KubeletDirectory is not null)
            kubelet.Prepare();
        PluginRegistry plugins = new(kubelet, devicePlugins, time, log);
        CsiMounter csi = new(plugins, kubelet, contents, log);
        DeviceMounter devices = new(options, new IscsiSessions(options, contents, time), log);
        ExternalVolumes volumes = new(new(options.DataDirectory), contents, lease, kubelet, csi, new(options), devices);
        return new(volumes, plugins, new VolumeUpkeep(options.NodeName, volumes, plugins, csi, contents, time, log));
    }

    /// <summary>For a reset, when the drivers are gone: detaches what is mounted, and deletes nothing inside it.</summary>
    public static void DetachAll(NodeAgentOptions options)
    {
        foreach (var record in new MountRecords(options.DataDirectory).All)
        foreach (var path in new[] { record.Target, record.Staging }.OfType<string>())
        {
            Mounts.Detach(path);
            MountPoints.Remove(path, parents: 0);
        }

        new KubeletDirectory(options).Release();
    }
}
