using Google.Protobuf.Collections;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Values;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Volumes.Moves;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.NodeAgent.Volumes.Backups;

/// <summary>
/// Backs up and restores volumes. restic reads a local copy, of which only the last changes are made while the pods are
/// frozen: so the pause does not depend on the network.
/// </summary>
/// <param name="scratch">A directory for root alone.</param>
sealed class VolumeBackups(
    VolumeDirectories directories,
    ClaimUsers users,
    IContainerCommands runtime,
    string scratch,
    TimeProvider clock
)
{
    const string ForCopy = " for the backup's temporary copy";
    const int MaxHookOutput = 300;

    /// <summary>The second pass takes what changed during the first, which may have been long.</summary>
    const int LivePasses = 2;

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
        ResticRepository repository = new(request.Repository, scratch, clock);
        var mount = BackupDirectory.Check(request.Repository);
        await repository.PrepareAsync(cancel); // first, so that a wrong password pauses nothing
        var snapshot = request.Snapshot.Clone();
        snapshot.Lineage = BackupLineage.Of(path) ?? volume.Name;
        VolumeReport report = new() { Lineage = snapshot.Lineage, MountPoint = mount };
        var copy = await directories.BeginAsync(TemporaryName(), 0);
        try
        {
            (var tree, var instant, var pause) = await CopyAsync(volume, path, copy.Data, request, cancel);
            (snapshot.Bytes, snapshot.ApparentBytes) = (tree.Bytes, tree.ApparentBytes);
            snapshot.UnixSeconds = instant.ToUnixTimeSeconds();
            (report.TotalBytes, report.PauseMilliseconds) = (tree.Bytes, (long)pause.TotalMilliseconds);
            report.Snapshot = await repository.BackUpAsync(
                copy.Root,
                [VolumeDirectories.DataName],
                snapshot,
                ProgressTo(progress, tree.Bytes),
                cancel
            );
        }
        finally
        {
            await DiskWork.RunAsync(copy.Dispose);
        }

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
    }

    public async Task RestoreAsync(
        NodeVolume volume,
        RestoreVolume request,
        VolumeChannel progress,
        CancellationToken cancel
    )
    {
        try
        {
            await ExtractAsync(volume, request, keep: true, progress, cancel);
        }
        catch (ResticException)
        {
            // A restore takes no lock, so a prune may have repacked its data. The second run reads the new index.
            await ExtractAsync(volume, request, keep: true, progress, cancel);
        }
    }

    /// <summary>A trial restore, which leaves nothing behind.</summary>
    public Task VerifyAsync(RestoreVolume request, VolumeChannel progress, CancellationToken cancel) =>
        ExtractAsync(new() { Name = TemporaryName() }, request, keep: false, progress, cancel);

    static string TemporaryName() => $"{PersistentVolume.ProvisionedPrefix}backup-{Guid.NewGuid():N}";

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

    async Task ExtractAsync(
        NodeVolume volume,
        RestoreVolume request,
        bool keep,
        VolumeChannel progress,
        CancellationToken cancel
    )
    {
        ResticRepository repository = new(request.Repository, scratch, clock);
        var sparse = await repository.RestoresHolesAsync(cancel);
        var bytes = sparse ? request.Snapshot.Bytes : request.Snapshot.ApparentBytes;
        if (volume.LimitBytes == 0)
            directories.RequireSpace(bytes);
        else if (bytes > volume.LimitBytes)
            throw new IOException($"the snapshot has {ByteSize.Text(bytes)}, more than the claim requests");
        var restored = await directories.BeginAsync(volume.Name, volume.LimitBytes);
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
            if (keep)
                await DiskWork.RunAsync(restored.Commit);
        }
        finally
        {
            await DiskWork.RunAsync(restored.Dispose);
        }
    }

    async Task<(TreeDigest Tree, DateTimeOffset Instant, TimeSpan Pause)> CopyAsync(
        NodeVolume volume,
        string path,
        string copy,
        BackupVolume request,
        CancellationToken cancel
    )
    {
        var bytes = await DiskWork.RunAsync(() => TreeDigest.Of(path, cancel).Bytes);
        directories.RequireSpace(bytes, ForCopy);
        TreeSender sender = new(path, bytes, clock);
        using TreeReceiver receiver = new(copy, () => directories.RequireSpace(0, ForCopy));
        for (var pass = 0; pass < LivePasses; pass++)
            await DiskWork.RunAsync(() => sender.Pass(receiver.Apply, _ => { }, cancel));

        TreeDigest source;
        DateTimeOffset instant;
        TimeSpan pause;
        try
        {
            await HookAsync("pre", request.PreHook, volume, request, cancel);
            var containers = users.ContainersOf(volume);
            List<string> running = [.. containers.Where(IsRunning).Select(each => each.Id)];
            (instant, var paused) = (clock.GetUtcNow(), clock.GetTimestamp());
            source = await ContainerPause.DuringAsync(
                runtime,
                running,
                request.MaxPauseSeconds,
                limit =>
                    DiskWork.RunAsync(() =>
                    {
                        sender.Pass(receiver.Apply, _ => { }, limit);
                        return TreeDigest.Of(path, limit);
                    }),
                cancel
            );
            pause = running.Count > 0 ? clock.GetElapsedTime(paused) : TimeSpan.Zero;
            if (
                users.ContainersOf(volume).Except(containers).FirstOrDefault(each => !running.Contains(each.Id)) is
                { } late
            )
                throw new IOException($"container {late.Name} of pod {late.Pod} started during the backup; try again");
        }
        finally
        {
            // Also if the backup is cancelled: it undoes the first hook.
            await HookAsync("post", request.PostHook, volume, request, CancellationToken.None);
        }

        var copied = await DiskWork.RunAsync(() => TreeDigest.Of(copy, cancel));
        return copied.Hash == source.Hash
            ? (copied, instant, pause)
            : throw new IOException("the volume changed while its pods were paused: something else writes to it");
    }

    // A volume that no container has open needs no hook.
    async Task HookAsync(
        string name,
        RepeatedField<string> command,
        NodeVolume volume,
        BackupVolume request,
        CancellationToken cancel
    )
    {
        List<ClaimContainer> running = [.. users.ContainersOf(volume).Where(IsRunning)];
        if (command.Count == 0 || running.Count == 0)
            return;
        var container = running.Find(each => request.HookContainer.Length == 0 || each.Name == request.HookContainer)
            ?? throw new IOException($"no running container named {request.HookContainer} mounts the claim");
        try
        {
            var timeout = TimeSpan.FromSeconds(request.HookTimeoutSeconds);
            var result = await runtime.ExecAsync(container.Id, command, timeout, cancel);
            if (result.ExitCode != 0)
                throw new IOException(
                    $"the {name} hook in pod {container.Pod} exited with {result.ExitCode}: "
                        + string.Concat(
                            result.Output.Take(MaxHookOutput).Select(each => char.IsControl(each) ? ' ' : each)
                        )
                );
        }
        catch (TimeoutException)
        {
            throw new IOException(
                $"the {name} hook in pod {container.Pod} timed out after {request.HookTimeoutSeconds} s"
            );
        }
    }

    static bool IsRunning(ClaimContainer container) => container.Stage == ContainerStage.Running;
}
