using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Model.Storage;
using Orchestrator.NodeAgent.Contents;
using Orchestrator.NodeAgent.Plugins;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.NodeAgent.Volumes.External;
using Unit = Orchestrator.NodeAgent.Volumes.Csi.Protocol.VolumeUsage.Types.Unit;

namespace Orchestrator.NodeAgent.Volumes.Csi;

/// <summary>Has a CSI driver stage and publish volumes, and undo that. Every call can be repeated.</summary>
sealed class CsiMounter(PluginRegistry plugins, KubeletDirectory kubelet, ContentStore contents, ILogger log)
    : IVolumeMounter
{
    public MountRecord Plan(PodVolume volume, MountRecord record)
    {
        var source = (CsiSource)volume.Source;
        var (plugin, isInline) = (plugins.Get(source.Driver), volume.Volume is null);
        if (!new CsiDriver(contents.Find(CsiDriver.KeyOf(source.Driver))).Supports(isInline))
            throw new IOException(
                $"CSI driver {source.Driver} needs a CSIDriver with {(isInline ? "Ephemeral" : "Persistent")} among "
                    + "its volumeLifecycleModes"
            );
        var handle = isInline ? $"csi-{KubeletDirectory.Hash(volume.PodUid + volume.Name)}" : source.Handle;
        return record with
        {
            Shared = $"{plugin.Name} {handle}",
            Driver = plugin.Name,
            Handle = handle,
            Target = kubelet.TargetOf(volume.PodUid, volume.Name, volume.IsBlock),
            Staging =
                plugin.Stages && !isInline ? kubelet.StagingOf(plugin.Name, handle, volume.Name, volume.IsBlock) : null,
        };
    }

    public async Task<MountRecord> MountAsync(PodVolume volume, MountRecord record, CancellationToken cancel)
    {
        var plugin = plugins.Get(record.Driver);
        CsiRequests requests = new(volume, plugin, contents);
        var publish = requests.Publish(record);
        if (record.Staging is { } staging)
        {
            var stage = requests.Stage(record);
            MakeDirectory(staging);
            await plugin.CallAsync("NodeStageVolume", (node, call) => node.NodeStageVolumeAsync(stage, call), cancel);
        }

        PrivateDirectory.Make(MountPoints.ParentOf(record.Target));
        await plugin.CallAsync("NodePublishVolume", (node, call) => node.NodePublishVolumeAsync(publish, call), cancel);

        // The driver's container has mounted it for itself alone, and the pod would write to the node's disk.
        if (!MountPoints.IsMounted(record.Target) && !Path.Exists(record.Target))
            throw new IOException(
                $"CSI driver {plugin.Name} has published nothing at {record.Target}; its pod must mount "
                    + $"{kubelet.Root} with mountPropagation: Bidirectional"
            );
        if (requests.NeedsOwnership)
            volume.GiveToFsGroup(record.Target, log);
        return record;
    }

    /// <summary>For a driver that refreshes a volume's content.</summary>
    public Task RepublishAsync(PodVolume volume, MountRecord record, CancellationToken cancel)
    {
        var plugin = plugins.Get(record.Driver);
        var request = new CsiRequests(volume, plugin, contents).Publish(record);
        return plugin.CallAsync(
            "NodePublishVolume",
            (node, call) => node.NodePublishVolumeAsync(request, call),
            cancel
        );
    }

    public async Task ExpandAsync(PodVolume volume, MountRecord record, long bytes, CancellationToken cancel)
    {
        var plugin = plugins.Get(record.Driver);
        if (!plugin.Expands)
            throw new IOException($"CSI driver {plugin.Name} can't expand volumes on a node");
        var request = new CsiRequests(volume, plugin, contents).Expand(record, bytes);
        await plugin.CallAsync("NodeExpandVolume", (node, call) => node.NodeExpandVolumeAsync(request, call), cancel);
    }

    /// <summary>Null if the driver does not tell.</summary>
    public async Task<VolumeMetrics?> MeasureAsync(MountRecord record, CancellationToken cancel)
    {
        if (plugins.Get(record.Driver) is not { Measures: true } plugin)
            return null;
        Protocol.NodeGetVolumeStatsRequest request = new()
        {
            VolumeId = record.Handle,
            VolumePath = record.Target,
            StagingTargetPath = record.Staging ?? "",
        };
        var stats = await plugin.CallAsync(
            "NodeGetVolumeStats",
            (node, call) => node.NodeGetVolumeStatsAsync(request, call),
            cancel
        );
        return stats.Usage.FirstOrDefault(each => each.Unit == Unit.Bytes) is { } bytes
            ? new VolumeMetrics
            {
                Volume = record.Volume,
                UsedBytes = bytes.Used,
                LimitBytes = bytes.Total,
                AvailableBytes = bytes.Available,
                UsedInodes = stats.Usage.FirstOrDefault(each => each.Unit == Unit.Inodes)?.Used ?? 0,
            }
            : null;
    }

    public async Task UnmountAsync(MountRecord record, bool isLast, CancellationToken cancel)
    {
        var plugin = plugins.Get(record.Driver);
        await UndoAsync(
            record.Target,
            plugin.CallAsync(
                "NodeUnpublishVolume",
                (node, call) =>
                    node.NodeUnpublishVolumeAsync(new() { VolumeId = record.Handle, TargetPath = record.Target }, call),
                cancel
            )
        );
        MountPoints.Remove(record.Target, parents: record.IsBlock ? 1 : 4);
        if (!isLast || record.Staging is not { } staging)
            return;
        await UndoAsync(
            staging,
            plugin.CallAsync(
                "NodeUnstageVolume",
                (node, call) =>
                    node.NodeUnstageVolumeAsync(new() { VolumeId = record.Handle, StagingTargetPath = staging }, call),
                cancel
            )
        );
        MountPoints.Remove(staging, parents: record.IsBlock ? 0 : 1);
    }

    // A mount that failed because the driver does not know the volume must not keep its pod for ever.
    static async Task UndoAsync(string path, Task call)
    {
        try
        {
            await call;
        }
        catch (PluginException e) when (e.Code == StatusCode.NotFound && !MountPoints.IsMounted(path))
        {
            // Nothing is left to undo.
        }
    }

    // What is mounted there may hang.
    static void MakeDirectory(string path)
    {
        if (!MountPoints.IsMounted(path))
            PrivateDirectory.Make(path);
    }
}
