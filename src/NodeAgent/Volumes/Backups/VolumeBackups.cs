using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Values;
using Orchestrator.NodeAgent.Containers;

namespace Orchestrator.NodeAgent.Volumes.Backups;

/// <summary>Backs up, verifies and restores volumes.</summary>
/// <param name="scratch">A directory for root alone.</param>
/// <param name="memoryBytes">Of the machine, or less under a cgroup's limit.</param>
sealed class VolumeBackups(
    VolumeDirectories directories,
    ClaimUsers users,
    IContainerCommands runtime,
    string scratch,
    long memoryBytes,
    TimeProvider clock
)
{
    /// <summary>restic takes about 70 MiB for a small repository. The rest is for the daemon and its pods.</summary>
    const long BytesPerRestic = 192 << 20;

    /// <summary>The limiter's two tenants, so that a restore never waits for backups.</summary>
    const string Backups = "backups",
        Restores = "restores";

    readonly FairLimiter _restics = new(int.Max(2, (int)(memoryBytes / BytesPerRestic)));

    public async Task<IReadOnlyList<BackupSnapshot>> ListAsync(BackupRepository repository, CancellationToken cancel)
    {
        var snapshots = await new ResticRepository(repository, scratch, clock).ListAsync(cancel);
        if (snapshots.Count == 0)
            BackupDirectory.Check(repository);
        return snapshots;
    }

    public async Task<VolumeReport> BackUpAsync(
        NodeVolume volume,
        string path,
        BackupVolume request,
        VolumeChannel progress,
        CancellationToken cancel
    )
    {
        using var permit = await _restics.AcquireAsync(Backups, cancel);
        ResticRepository repository = new(request.Repository, scratch, clock);
        var mount = BackupDirectory.Check(request.Repository);
        await repository.PrepareAsync(cancel); // first, so that a wrong password pauses nothing
        var snapshot = request.Snapshot.Clone();
        snapshot.Lineage = BackupLineage.Of(path) ?? volume.Name;
        VolumeReport report = new() { Lineage = snapshot.Lineage, MountPoint = mount };
        using BackupPods pods = new(volume, request, users, runtime, clock);
        var image = volume.Path.Length > 0 ? null : directories.ImageOf(volume.Name);
        BackupSource source = new(directories, path, image, pods, UploadAsync, clock);
        await source.UploadAsync(volume.Name, request.Method, cancel);
        report.PauseMilliseconds = (long)pods.LongestPause.TotalMilliseconds;

        BackupDirectory.EndAcceptance(request.Repository);
        try
        {
            var keep = request.Retention.Count > 0 ? request.Retention : request.Keep;
            var expired = keep.Count > 0 ? await repository.ExpiredAsync(snapshot, keep, cancel) : [];
            // By a clock that is behind, the new snapshot looks old.
            expired = [.. expired.Where(each => !each.Id.StartsWith(report.Snapshot, StringComparison.Ordinal))];
            await repository.RemoveAsync(expired, cancel);
            report.RemovedSnapshots.AddRange(expired.Select(each => each.Id[..ResticRepository.ShortIdLength]));
        }
        catch (ResticException failure)
        {
            report.Warning = $"old snapshots were not removed: {failure.Message}";
        }

        return report;

        async Task UploadAsync(StagedVolume staged, CancellationToken token)
        {
            (snapshot.Bytes, snapshot.ApparentBytes) = (staged.Tree.Bytes, staged.Tree.ApparentBytes);
            snapshot.UnixSeconds = staged.Instant.ToUnixTimeSeconds();
            snapshot.Live = staged.Method == BackupMethods.Live;
            (report.TotalBytes, report.Method) = (snapshot.Bytes, staged.Method);
            report.Snapshot = await repository.BackUpAsync(
                staged.Root,
                [VolumeDirectories.DataName],
                snapshot,
                ProgressTo(progress, snapshot.Bytes),
                token
            );
        }
    }

    public async Task RestoreAsync(
        NodeVolume volume,
        RestoreVolume request,
        VolumeChannel progress,
        CancellationToken cancel
    )
    {
        using var permit = await _restics.AcquireAsync(Restores, cancel);
        try
        {
            await ExtractAsync(volume, request, progress, cancel);
        }
        catch (ResticException)
        {
            // A restore takes no lock, so a prune may have repacked its data. The second run reads the new index.
            await ExtractAsync(volume, request, progress, cancel);
        }
    }

    public async Task VerifyAsync(RestoreVolume request, VolumeChannel progress, CancellationToken cancel)
    {
        using var permit = await _restics.AcquireAsync(Backups, cancel);
        await new ResticRepository(request.Repository, scratch, clock).VerifyAsync(
            request.Snapshot,
            $"/{VolumeDirectories.DataName}",
            ProgressTo(progress, request.Snapshot.Bytes),
            cancel
        );
    }

    static ResticProgress ProgressTo(VolumeChannel channel, long totalBytes) =>
        (bytes, retrying) =>
            channel.SendAsync(
                new VolumeReport
                {
                    Bytes = bytes,
                    TotalBytes = totalBytes,
                    Retrying = retrying,
                }
            );

    async Task ExtractAsync(NodeVolume volume, RestoreVolume request, VolumeChannel progress, CancellationToken cancel)
    {
        ResticRepository repository = new(request.Repository, scratch, clock);
        var sparse = await repository.RestoresHolesAsync(cancel);
        var bytes = sparse ? request.Snapshot.Bytes : request.Snapshot.ApparentBytes;
        if (volume.LimitBytes == 0)
            directories.RequireSpace(bytes);
        else if (bytes > volume.LimitBytes)
            throw new IOException($"the snapshot has {ByteSize.Text(bytes)}, more than the claim requests");
        var restored = await directories.BeginAsync(volume.Name, volume.LimitBytes, volume.Replicated);
        try
        {
            await repository.RestoreAsync(
                request.Snapshot,
                restored.Root,
                sparse,
                ProgressTo(progress, request.Snapshot.Bytes),
                cancel
            );
            if (new DirectoryInfo(restored.Data) is not { Exists: true, LinkTarget: null })
                throw new IOException($"snapshot {request.Snapshot.Id} holds no volume");
            BackupLineage.Begin(restored.Data);
            await DiskWork.RunAsync(restored.Commit);
        }
        finally
        {
            await DiskWork.RunAsync(restored.Dispose);
        }
    }
}
