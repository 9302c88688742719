using System.Collections.Concurrent;
using Orchestrator.Contracts.Native;
using Orchestrator.Model.Storage;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.NodeAgent.Volumes.Sized;

namespace Orchestrator.NodeAgent.Volumes.Backups;

/// <summary>Where a node puts the temporary copies of backups, and how much room there is.</summary>
sealed class BackupStaging(VolumeDirectories directories)
{
    const string Prefix = "backup-";

    readonly ConcurrentDictionary<string, bool> _inUse = new();

    /// <summary>By volume, as of its last backup. btrfs does not count its files.</summary>
    readonly ConcurrentDictionary<string, long> _metadataBytes = new();

    bool? _hasReflinks;

    /// <param name="image">Null unless it is a sized volume.</param>
    /// <param name="metadataBytes">Null for a forecast.</param>
    public BackupSpace SpaceOf(string volume, string path, SizedImage? image, long bytes, long? metadataBytes = null)
    {
        if (metadataBytes is { } measured)
            _metadataBytes[volume] = measured;
        var hasReflinks =
            image is not null
            || (HasReflinks() && MountTable.Containing(path) == MountTable.Containing(directories.Root));
        var metadata = _metadataBytes.GetValueOrDefault(volume);
        var filesystem = image is null ? null : new DriveInfo(image.MountPoint);
        return new(bytes, metadata, directories.FreeBytes(), hasReflinks ? FreeSpaceOf(image)() : 0)
        {
            Waste = filesystem is null ? 0 : filesystem.TotalSize - filesystem.TotalFreeSpace - bytes - metadata,
        };
    }

    /// <summary>While a copy takes space, the free space says nothing about the next backup.</summary>
    public bool IsInUse => !_inUse.IsEmpty;

    /// <summary>Without the room that a replicated volume needs for its snapshots.</summary>
    public Func<long> FreeSpaceOf(SizedImage? image)
    {
        if (image is null)
            return directories.FreeBytes;
        var (space, reserve) = (new FreeSpace(image.MountPoint), image.ReserveBytes);
        return () => Math.Max(0, space.Read() - reserve);
    }

    public void Forget(string volume) => _metadataBytes.TryRemove(volume, out _);

    /// <param name="image">The sized volume to create it in, beside what pods see; null for the node's disk.</param>
    public StagingDirectory Create(SizedImage? image)
    {
        var name = $"{Prefix}{Guid.NewGuid():N}";
        var path = image is null
            ? directories.PartialPathOf(PersistentVolume.ProvisionedPrefix + name)
            : Path.Combine(image.MountPoint, name);
        _inUse[path] = true;
        try
        {
            return new(path, () => _inUse.TryRemove(path, out _));
        }
        catch
        {
            _inUse.TryRemove(path, out _);
            throw;
        }
    }

    /// <summary>Deletes what a power cut left in a mounted volume.</summary>
    public async Task DeleteAbandonedAsync(SizedImage image)
    {
        var found = Directory.GetDirectories(image.MountPoint, Prefix + "*");
        foreach (var path in found.Where(path => !_inUse.ContainsKey(path)))
            await DiskWork.RunAsync(() => VolumeDirectories.Remove(path));
    }

    // XFS has them only if it was created with them.
    bool HasReflinks()
    {
        try
        {
            return _hasReflinks ??=
                new DriveInfo(MountTable.Containing(directories.Root)).DriveFormat is "btrfs" or "xfs" && TryReflink();
        }
        catch (IOException)
        {
            return false; // a disk that can't take an empty file has no room for reflinks either
        }
    }

    bool TryReflink()
    {
        var path = Path.Combine(directories.Root, ".reflink-probe");
        using var file = File.OpenHandle(path, FileMode.Create, FileAccess.ReadWrite, FileShare.ReadWrite);
        File.Delete(path);
        return Libc.Ioctl(file, Libc.Ficlone, file) == 0;
    }
}
