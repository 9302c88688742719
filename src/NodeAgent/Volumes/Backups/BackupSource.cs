using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Values;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.NodeAgent.Volumes.Moves;
using Orchestrator.NodeAgent.Volumes.Sized;

namespace Orchestrator.NodeAgent.Volumes.Backups;

/// <param name="Root">The parent of the directory <c>data</c>.</param>
/// <param name="Method">One of <see cref="BackupMethods"/>.</param>
sealed record StagedVolume(string Root, string Method, TreeDigest Tree, DateTimeOffset Instant);

/// <summary>Gives one backup its files: as reflinks, as a full copy, or live.</summary>
/// <param name="image">Null unless it is a sized volume.</param>
sealed class BackupSource(
    VolumeDirectories directories,
    string path,
    SizedImage? image,
    BackupPods pods,
    Func<StagedVolume, CancellationToken, Task> upload,
    TimeProvider clock
)
{
    /// <param name="method">Empty from a server that knows of none.</param>
    public async Task UploadAsync(string volume, string method, CancellationToken cancel)
    {
        var tree = await DiskWork.RunAsync(() => TreeDigest.Of(path, cancel));
        if (image is not null) // btrfs counts deleted files until its next commit
            await DiskWork.RunAsync(() => PartialVolume.FlushFilesystem(path));
        var space = directories.Staging.SpaceOf(volume, path, image, tree.Bytes, tree.MetadataBytes);
        if (method == BackupMethods.Live)
            await StageAsync(null, view => LiveAsync(view, tree, cancel));
        else if (method == BackupMethods.Copy)
            await CopyAsync(space, "", cancel);
        else if (!space.PrefersReflinks)
            await CopyAsync(
                space,
                image is null ? "" : $"; reflinks need {ByteSize.Text(space.ReflinkNeeds)} free in the volume",
                cancel
            );
        else if (!await StageAsync(image, copy => TryReflinksAsync(copy, space, cancel)))
            await CopyAsync(space, "; its reflinks were dropped because the pods needed the space", cancel);
    }

    Task<bool> LiveAsync(StagingDirectory view, TreeDigest tree, CancellationToken cancel)
    {
        // restic resolves paths, and a container could replace a directory with a link to the node's files.
        Mounts.BindUntrusted(path, PrivateDirectory.Make(view.Data));
        return pods.WithHooksAsync(
            async () =>
            {
                await upload(new(view.Root, BackupMethods.Live, tree, clock.GetUtcNow()), cancel);
                return true;
            },
            cancel
        );
    }

    async Task<bool> TryReflinksAsync(StagingDirectory copy, BackupSpace space, CancellationToken cancel)
    {
        using SpaceGuard guard = new(copy, directories.Staging.FreeSpaceOf(image), space.Floor, pods.WhilePausedAsync);
        return await guard.RunAsync(
            async guarded =>
            {
                var staged = await FillAsync(copy, space, guard, guard.RequireSpace, guarded);
                await guard.UseCopyAsync(() => upload(staged, guarded));
            },
            cancel
        );
    }

    Task<bool> CopyAsync(BackupSpace space, string whyNoReflinks, CancellationToken cancel)
    {
        RequireSpace(space.Data);
        return StageAsync(null, async copy =>
        {
            await upload(await FillAsync(copy, space, null, () => RequireSpace(0), cancel), cancel);
            return true;
        });

        void RequireSpace(long bytes)
        {
            try
            {
                directories.RequireSpace(bytes, " for the backup's temporary copy");
            }
            catch (IOException full)
            {
                throw new IOException($"{full.Message}{whyNoReflinks}. Make room, or {BackupMethods.LiveAdvice}", full);
            }
        }
    }

    async Task<StagedVolume> FillAsync(
        StagingDirectory target,
        BackupSpace space,
        SpaceGuard? guard,
        Action requireSpace,
        CancellationToken cancel
    )
    {
        using ConsistentCopy copy = new(path, target.Data, space.Data, guard, requireSpace, clock);
        var (tree, instant) = await copy.MakeAsync(pods, cancel);
        return new(target.Root, guard is null ? BackupMethods.Copy : BackupMethods.Reflink, tree, instant);
    }

    /// <param name="use">Returns whether it has uploaded.</param>
    async Task<bool> StageAsync(SizedImage? inside, Func<StagingDirectory, Task<bool>> use)
    {
        var directory = directories.Staging.Create(inside);
        try
        {
            return await use(directory);
        }
        finally
        {
            await DiskWork.RunAsync(directory.Dispose);
        }
    }
}
