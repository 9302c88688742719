using Microsoft.Extensions.Logging;
using Orchestrator.Model.Storage;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes.External;

/// <summary>A node's own block device or an iSCSI LUN: handed over raw, or formatted once and mounted.</summary>
sealed class DeviceMounter(NodeAgentOptions options, IscsiSessions iscsi, ILogger log) : IVolumeMounter
{
    /// <summary>The exit code of blkid(8) for a device without any signature, and for one that it can't read.</summary>
    const int NothingFound = 2;

    const int ProbedBytes = 128 * 1024;

    static readonly string[] Formattable = ["ext2", "ext3", "ext4", "xfs", "btrfs"];

    public MountRecord Plan(PodVolume volume, MountRecord record)
    {
        record = record with { Target = MountPoints.TargetOf(options, volume) };
        return volume.Source is IscsiSource target
            ? record with
            {
                Driver = IscsiSessions.PortalOf(target),
                Handle = target.Iqn,
                Shared = $"{IscsiSessions.PortalOf(target)} {target.Iqn}",
            }
            : record with
            {
                Shared = ((DeviceSource)volume.Source).Path,
            };
    }

    public async Task<MountRecord> MountAsync(PodVolume volume, MountRecord record, CancellationToken cancel)
    {
        var device = volume.Source is IscsiSource target
            ? await iscsi.LoginAsync(target, cancel)
            : ((DeviceSource)volume.Source).Path;
        if (DeviceNode.At(device) is not { IsBlock: true })
            throw new IOException($"{device} is not a block device");
        if (volume.IsBlock)
        {
            PrivateDirectory.Make(MountPoints.ParentOf(record.Target));
            File.Delete(record.Target);
            File.CreateSymbolicLink(record.Target, device);
            return record;
        }

        if (!MountPoints.IsMounted(record.Target))
        {
            // Writable also for a pod that only reads: all mounts of a device have one mode.
            var flags = volume.MountOptions.Concat(volume.Source.ReadOnly ? ["ro"] : []);
            await MountPoints.MountAsync(
                options,
                await FilesystemAsync(volume, device, cancel),
                device,
                record,
                flags,
                cancel
            );
        }

        volume.GiveToFsGroup(record.Target, log);
        return record;
    }

    // Not lazily: the next node may mount it as soon as this returns.
    public async Task UnmountAsync(MountRecord record, bool isLast, CancellationToken cancel)
    {
        if (MountPoints.IsMounted(record.Target))
            await MountPoints.RunAsync(options, ["umount", record.Target], cancel);
        MountPoints.Remove(record.Target, parents: 1);
        if (isLast && record.Handle != "")
            await iscsi.LogoutAsync(record.Driver, record.Handle, cancel);
    }

    /// <summary>The type of the device's filesystem. Only a device without any signature is formatted.</summary>
    async Task<string> FilesystemAsync(PodVolume volume, string device, CancellationToken cancel)
    {
        var wanted = volume.Source.FsType;
        var probe = await MountPoints.RunAsync(
            options,
            ["blkid", "-p", "-s", "TYPE", "-s", "PTTYPE", "-o", "export", device],
            cancel,
            NothingFound
        );
        if (probe.ExitCode == 0)
        {
            var found = probe
                .StandardOutput.Split('\n')
                .FirstOrDefault(line => line.StartsWith("TYPE=", StringComparison.Ordinal))
                ?[5..];
            return found is not null && (wanted == "" || wanted == found)
                ? found
                : throw new IOException(
                    $"{device} has {found ?? "a partition table"}, and is never formatted again; correct fsType or the device"
                );
        }

        var type = wanted == "" ? "ext4" : wanted;
        if (volume.Volume?.Status.Usage == VolumeUsage.Used)
            throw new IOException(
                $"{device} has been in use and has no filesystem now; restore it, or format it yourself"
            );
        if (volume.IsReadOnly || !Formattable.Contains(type))
            throw new IOException(
                $"{device} has no filesystem; only a writable volume of {string.Join(", ", Formattable)} is formatted"
            );
        using (var file = File.OpenHandle(device, share: FileShare.ReadWrite))
        {
            if (await RandomAccess.ReadAsync(file, new byte[ProbedBytes], 0, cancel) < ProbedBytes)
                throw new IOException($"{device} can't be read");
        }

        // An agent that stops must not leave half a filesystem.
        await MountPoints.RunAsync(options, [$"mkfs.{type}", "-q", device], CancellationToken.None);
        return type;
    }
}
