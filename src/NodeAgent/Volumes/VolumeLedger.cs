using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Model.Storage;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.Reconcile.Volumes.Inventory;

namespace Orchestrator.NodeAgent.Volumes;

/// <summary>
/// The identities of this node's built-in volumes, and its trash. Both are in the directory of the volumes, so that they
/// stay with the data through a reset or a move of the disk.
/// </summary>
/// <param name="trashTime">Zero turns the trash off.</param>
sealed partial class VolumeLedger(VolumeDirectories directories, TimeSpan trashTime, TimeProvider clock, ILogger log)
{
    public const string DirectoryName = ".identity";

    /// <summary>Each is reported until so many later ones have come, and becomes one Event.</summary>
    const int MaxEvicted = 64;

    /// <summary>Finds what changed behind the agent's back, such as a disk that was mounted.</summary>
    static readonly TimeSpan RescanInterval = TimeSpan.FromSeconds(10);

    /// <summary>Orders renames against identities. No tree is deleted under it.</summary>
    readonly Lock _lock = new();
    readonly Lock _evicting = new();
    readonly string _directory = Path.Combine(directories.Root, DirectoryName);
    volatile HeldVolume[] _evicted = [];

    /// <summary>The last scan as JSON, which a heartbeat sends without waiting for a disk.</summary>
    public string Latest { get; private set; } = "";

    /// <summary>Measures what the inventory says about replicated volumes.</summary>
    public Func<ReplicaSupport>? Replication { get; init; }

    public bool HasTrash => trashTime > TimeSpan.Zero;

    public async Task RunAsync(CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested)
        {
            await Task.Delay(RescanInterval, clock, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            try
            {
                Rescan();
                RepairDates();
                if (directories.Trash.HasCondemned)
                    await DiskWork.RunAsync(directories.Trash.Sweep);
                if (directories.Trash.All().Any(IsExpendable) && directories.IsFilling())
                    await DiskWork.RunAsync(() => MakeRoom(directories.IsFilling));
                await RelieveAsync();
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                LogFailed(log, directories.Root, failure.Message);
            }
        }
    }

    /// <summary>Empties as much of the trash as disk pressure requires.</summary>
    public Task RelieveAsync() =>
        directories.Trash.All().Any() && directories.IsShort()
            ? DiskWork.RunAsync(() => Evict(directories.IsShort))
            : Task.CompletedTask;

    public NodeInventory Rescan()
    {
        lock (_lock)
        {
            var all = directories
                .All()
                .Order(StringComparer.Ordinal)
                .Select(name => new HeldVolume(name))
                .Concat(directories.Trash.All().Reverse().Select(WithExpiry))
                .DistinctBy(each => each.Name)
                .Select(each => each with { Identity = IdentityOf(each.Name) });
            NodeInventory inventory = new([.. all.Where(NodeInventory.IsValid)], (long)trashTime.TotalSeconds, _evicted)
            {
                Replication = Replication?.Invoke(),
            };
            var json = inventory.ToJson();
            for (; json.Length > NodeInventory.MaxLength; json = inventory.ToJson())
            {
                inventory = inventory with { Volumes = Truncate(inventory.Volumes) };
                LogTruncated(log, inventory.Volumes.Count);
            }

            Latest = json;
            return inventory;
        }
    }

    /// <summary>Also of a volume that was moved away. A damaged file counts as none, and the leader replaces it.</summary>
    public VolumeIdentity? IdentityOf(string volume)
    {
        var file = FileOf(volume);
        try
        {
            return File.Exists(file) ? VolumeIdentity.Parse(File.ReadAllText(file)) : null;
        }
        catch (JsonException damaged)
        {
            LogFailed(log, file, damaged.Message);
            return null;
        }
    }

    /// <summary>Before a pod mounts it: records whose it is, and takes it out of the trash.</summary>
    /// <returns>Where its claim's newer data is; null if this is the newest that the node knows of.</returns>
    public string? Claim(string volume, VolumeIdentity told)
    {
        lock (_lock)
        {
            var merged = told.MergeInto(IdentityOf(volume));
            if (merged.Successor is { } newer)
                return newer;
            directories.Trash.TakeOut(volume);
            TryWrite(volume, merged);
            return null;
        }
    }

    /// <summary>Identifies a new standby, so that a cluster which has forgotten it can still name it.</summary>
    public void IdentifyStandby(string volume, VolumeIdentity identity)
    {
        lock (_lock)
            Write(volume, identity.MergeInto(IdentityOf(volume)));
    }

    /// <summary>The operator wants it used as it is.</summary>
    public void Accept(string volume)
    {
        lock (_lock)
        {
            if (IdentityOf(volume) is { } stored)
                Write(volume, stored with { Successor = null, Replaced = false });
        }
    }

    public void Identify(IdentifyVolumes request)
    {
        lock (_lock)
        {
            foreach (var (volume, json) in request.Identities)
            {
                if (request.Wanted.Contains(volume))
                    directories.Trash.TakeOut(volume);
                if (directories.Exists(volume) || directories.Trash.Has(volume))
                    Write(volume, VolumeIdentity.Parse(json).MergeInto(IdentityOf(volume)));
            }

            Rescan();
        }
    }

    /// <summary>Moves a volume to the trash, or deletes it.</summary>
    /// <param name="told">Null from servers of an earlier release.</param>
    /// <exception cref="InvalidOperationException">A claim got it after the request was decided.</exception>
    public void Discard(
        string volume,
        VolumeIdentity? told,
        bool forGood,
        bool onlyTrashed = false,
        bool onlyExpired = false
    )
    {
        lock (_lock)
        {
            if (onlyTrashed && directories.Exists(volume))
                return;
            if (onlyExpired && directories.Trash.All().Any(each => each.Name == volume && !IsOlder(each, trashTime)))
                return;
            var stored = IdentityOf(volume);
            if (stored?.Generation > told?.Generation && (directories.Exists(volume) || directories.Trash.Has(volume)))
                throw new InvalidOperationException($"volume {volume} has been given to a claim again, and is kept");
            var identity = told?.MergeInto(stored) ?? stored;
            if (identity is not null)
                TryWrite(volume, identity with { Bound = false });
            // A restore or a rollback may have revived it while it stayed in the trash. Each deletion promises the whole time.
            if (!forGood && !directories.Exists(volume))
                directories.Trash.Renew(volume, clock.GetUtcNow());
            directories.MoveToTrash(volume, clock.GetUtcNow());
            if (forGood)
                directories.Trash.Condemn(volume);
            // An outdated copy's identity stays, to tell a restored state where the data went.
            if (!directories.Trash.Has(volume) && identity?.Successor is null && File.Exists(FileOf(volume)))
                File.Delete(FileOf(volume));
            if (identity?.Successor is not null)
                PruneTombstones();
            Rescan();
        }

        directories.Trash.Sweep();
    }

    /// <summary>Purges the trash, oldest first, for as long as the disk is short.</summary>
    public void Evict(Func<bool> isShort, Func<HeldVolume, bool>? mayPurge = null)
    {
        using var alone = _evicting.EnterScope(); // each purge must see the space that the last one freed
        directories.Trash.Sweep();
        foreach (var oldest in directories.Trash.All().TakeWhile(_ => isShort()))
        {
            if (directories.Exists(oldest.Name) || mayPurge?.Invoke(oldest) == false)
                continue;
            directories.DropLogs?.Invoke(isShort, 0);
            if (directories.DropLogs is not null && !isShort())
                return;
            _evicted = [.. _evicted.TakeLast(MaxEvicted - 1), oldest with { Identity = IdentityOf(oldest.Name) }];
            LogEvicted(log, oldest.Name);
            Discard(oldest.Name, null, forGood: true, onlyTrashed: true);
        }
    }

    // A full disk must keep no pod from its data, and no volume from being deleted. The leader writes it again.
    void TryWrite(string volume, VolumeIdentity identity)
    {
        try
        {
            Write(volume, identity);
        }
        catch (IOException failure)
        {
            LogFailed(log, FileOf(volume), failure.Message);
        }
    }

    void Write(string volume, VolumeIdentity identity)
    {
        if (identity == IdentityOf(volume))
            return;
        PrivateDirectory.Make(_directory);
        DurableFile.Replace(FileOf(volume), Encoding.UTF8.GetBytes(identity.ToJson()));
    }

    string FileOf(string volume) => Path.Combine(_directory, $"{VolumeDirectories.Checked(volume)}.json");

    [LoggerMessage(7780, LogLevel.Warning, "volume inventory: failed to read or write {Path}: {Problem}")]
    private static partial void LogFailed(ILogger log, string path, string problem);

    [LoggerMessage(7781, LogLevel.Warning, "disk pressure: purging volume {Volume} from the trash")]
    private static partial void LogEvicted(ILogger log, string volume);

    [LoggerMessage(7782, LogLevel.Warning, "this node has too many volumes to report; only {Count} are listed")]
    private static partial void LogTruncated(ILogger log, int count);
}
