using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.Contracts.Native;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Values;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.NodeAgent.Volumes.Backups;

/// <summary>Backs up a path of the node like a volume, and puts it back in place.</summary>
/// <param name="scratch">A directory for root alone.</param>
sealed class BindMountBackups(
    VolumeBackups backups,
    VolumeDirectories directories,
    ClaimUsers users,
    IContainerCommands runtime,
    string scratch,
    TimeProvider clock
)
{
    /// <summary>Also the lineage of a directory whose filesystem can't store one.</summary>
    const string VolumeName = "bind-mount";

    static readonly TimeSpan DiskTimeout = TimeSpan.FromMinutes(30);

    readonly HashSet<string> _busy = [];

    public async Task ServeAsync(BindMountCall call, VolumeChannel channel, CancellationToken cancel)
    {
        lock (_busy)
        {
            if (!_busy.Add(call.Path))
                throw new IOException("another backup or restore of it is running");
        }

        try
        {
            NodeVolume volume = new() { Name = VolumeName, Path = call.Path };
            await channel.UntilHangUpAsync(
                async wanted =>
                    await channel.SendAsync(
                        await (
                            call switch
                            {
                                { Backup: not null } => BackUpAsync(volume, call, channel, wanted),
                                { Restore: not null } => RestoreAsync(volume, call, wanted),
                                _ => throw new NotSupportedException(
                                    "its version does not support this request; upgrade it"
                                ),
                            }
                        )
                    ),
                cancel
            );
        }
        finally
        {
            lock (_busy)
                _busy.Remove(call.Path);
        }
    }

    async Task<VolumeReport> BackUpAsync(
        NodeVolume volume,
        BindMountCall call,
        VolumeChannel channel,
        CancellationToken cancel
    )
    {
        const string Exclude = "leave it out with `orch cluster backups schedule --exclude-path`";
        var path = MountTable.RealPath(volume.Path);
        if (!Directory.Exists(path))
            return
                Libc.Statx(Libc.AtFdCwd, path, 0, Libc.StatxBasicStats, out var status) == 0
                && (status.Mode & TreeEntry.TypeMask) == TreeEntry.FileType
                ? await BackUpFileAsync(volume, path, call.Backup, channel, cancel)
                : throw new IOException($"it is neither a file nor a directory; {Exclude}");
        if (
            Array.Find([directories.Root, call.Backup.Repository.Root], each =>
                Directory.Exists(each) && IsInside(each)
            ) is
            { } own
        )
            throw new IOException($"it contains {own}, where its backup is written; {Exclude}");
        if (call.Nested.FirstOrDefault(each => Path.Exists(each) && !IsInside(each)) is { } link)
            throw new IOException($"the mount {link} in it is a link to another place; {Exclude}");
        return await backups.BackUpAsync(volume, path, call.Backup, channel, cancel);

        bool IsInside(string other) => HostPathUsers.IsWithin(MountTable.RealPath(other), path);
    }

    async Task<VolumeReport> BackUpFileAsync(
        NodeVolume volume,
        string path,
        BackupVolume request,
        VolumeChannel channel,
        CancellationToken cancel
    )
    {
        directories.RequireSpace(new FileInfo(path).Length, " for the backup's temporary copy");
        using var copy = await directories.BeginAsync(
            $"{PersistentVolume.ProvisionedPrefix}backup-{Guid.NewGuid():N}",
            0
        );
        BackupLineage.Set(Directory.CreateDirectory(copy.Data).FullName, Convert.FromHexString(SingleFile.Lineage));
        var copied = await ContainerPause.DuringAsync(
            runtime,
            [.. Running(volume).Select(each => each.Id)],
            request.MaxPauseSeconds,
            limit =>
                ExternalProgram.RunAsync(
                    ["cp", "-a", "--", path, Path.Combine(copy.Data, SingleFile.Name)],
                    DiskTimeout,
                    limit
                ),
            cancel
        );
        return copied.ExitCode == 0
            ? await backups.BackUpAsync(
                new() { Name = SingleFile.Lineage, Path = copy.Data },
                copy.Data,
                request,
                channel,
                cancel
            )
            : throw new IOException(copied.Output.Trim());
    }

    async Task<VolumeReport> RestoreAsync(NodeVolume volume, BindMountCall call, CancellationToken cancel)
    {
        var exists = Path.Exists(volume.Path);
        var path = exists ? MountTable.RealPath(volume.Path) : volume.Path;
        if (exists && !call.Overwrite)
            return new() { Lineage = LineageOf(path) };
        if (exists && MountTable.IsMountPoint(path))
            throw new IOException("it is a mount point, which can't be replaced; restore its snapshot to a claim");
        RequireStopped(volume);

        // Beside the path, so that a rename completes it.
        var parent = Directory.CreateDirectory(Path.GetFullPath("..", path)).FullName;
        var (staging, snapshot) = (
            Path.Combine(parent, $".{Path.GetFileName(path)}.orch-restore"),
            call.Restore.Snapshot
        );
        await DiskWork.RunAsync(() => Tree.Delete(staging, DiskTimeout));
        if (new DriveInfo(parent).AvailableFreeSpace < snapshot.Bytes)
            throw new IOException($"not enough disk space: {ByteSize.Text(snapshot.Bytes)} is needed in {parent}");
        if (MountTable.Containing(parent) == MountTable.Containing(directories.Root))
            directories.RequireSpace(snapshot.Bytes);
        try
        {
            ResticRepository repository = new(call.Restore.Repository, scratch, clock);
            await repository.RestoreAsync(
                snapshot,
                PrivateDirectory.Make(staging),
                await repository.RestoresHolesAsync(cancel),
                (_, _) => Task.CompletedTask,
                cancel
            );
            var data = Path.Combine(staging, VolumeDirectories.DataName);
            if (new DirectoryInfo(data) is not { Exists: true, LinkTarget: null })
                throw new IOException($"snapshot {snapshot.Id} holds no volume");
            BackupLineage.Begin(data);
            if (
                new DirectoryInfo(data).EnumerateFileSystemInfos().Take(2).ToList()
                is [FileInfo { Name: SingleFile.Name, LinkTarget: null } file]
            )
                data = file.FullName;
            await DiskWork.RunAsync(() => PartialVolume.FlushFilesystem(staging));
            RequireStopped(volume);
            if (call.Overwrite && Path.Exists(path))
                DurableFile.Rename(
                    path,
                    FormattableString.Invariant($"{path}.before-restore-{clock.GetUtcNow():yyyyMMdd-HHmmss}"),
                    overwrite: false
                );
            DurableFile.Rename(data, path, overwrite: false);
            return new() { Snapshot = snapshot.Id, Lineage = LineageOf(path) };
        }
        finally
        {
            await DiskWork.RunAsync(() => Tree.Delete(staging, DiskTimeout));
        }
    }

    static string LineageOf(string path) =>
        Directory.Exists(path) ? BackupLineage.Of(path) ?? VolumeName : SingleFile.Lineage;

    IEnumerable<ClaimContainer> Running(NodeVolume volume) =>
        users.ContainersOf(volume).Where(each => each.Stage == ContainerStage.Running);

    void RequireStopped(NodeVolume volume)
    {
        if (Running(volume).FirstOrDefault() is { } user)
            throw new IOException($"pod {user.Pod} writes to it, so it needs `orch compose stop` first");
    }
}
