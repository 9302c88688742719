using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.ServerCore.Leading;

namespace Orchestrator.Volumes.Backups;

/// <summary>Bind mounts go to their namespace's repository like claims. They have no VolumeBackup, so only the leader starts one.</summary>
sealed partial class VolumeRun
{
    /// <summary>For a claim that a snapshot is restored to. The default class does not enforce it.</summary>
    const long NominalRequestBytes = 1 << 30;

    /// <returns>Why mounts have no new snapshot. They keep their last one.</returns>
    async Task<List<string>> BackUpMountsAsync(CancellationToken token)
    {
        Dictionary<BindMount, string> failures = [];
        for (var round = 0; round < Rounds; round++)
        {
            if (failures.Count > 0)
                await cluster.ChangeAsync(cluster.Current().Revision, _ => false, RetryDelay, token);
            failures.Clear();
            foreach (var mount in BindMount.Covered(cluster.Current()))
            {
                try
                {
                    await BackUpAsync(mount, token);
                }
                catch (IOException failure)
                {
                    failures[mount] = failure.Message;
                }
            }
        }

        foreach (var obsolete in ObsoleteMounts(cluster.Current()))
            await cluster.WriteAsync([new Delete(JsonRecords.KeyOf(obsolete.RecordName()))], token); // or the next run does
        return [.. failures.Select(each => $"{each.Key} was not backed up: {each.Value}")];
    }

    async Task BackUpAsync(BindMount mount, CancellationToken token)
    {
        var state = cluster.Current();
        var last = SavedMount.All(state).Find(each => each.Mount == mount);
        if (last?.Run == run)
            return;
        if (last is not null && (last.IsAwaited(state) || last.OpenRequest(state) is not null))
            throw new IOException("it waits for its restore");
        await report($"backing up bind mounts: {mount.Path}");
        BindMountCall call = new()
        {
            Backup = new()
            {
                Repository = target.ForVolumes(mount.Namespace).OnNode(state, mount.Node),
                Snapshot = new()
                {
                    Claim = mount.Name(),
                    Schedule = run,
                    Incarnation = SnapshotChoice.IncarnationOf(state),
                    Owner = DataOwners.IdOf(state, mount.Namespace) ?? "",
                    RequestedBytes = NominalRequestBytes,
                    AccessModes = { nameof(AccessMode.ReadWriteOnce) },
                },
                MaxPauseSeconds = settings.MaxPauseSeconds,
            },
            Nested = { BindMount.Wanted(state).Where(mount.Contains).Select(each => each.Path) },
        };
        var result = await cluster.AskAsync(mount, call, token);
        _snapshots.Remove(mount.Namespace);
        var snapshot = await FindAsync(mount.Namespace, result.Snapshot, mount.Node, token);
        SavedMount saved = new(
            mount,
            settings.Repository,
            run,
            snapshot.Id,
            snapshot.Bytes,
            snapshot.ApparentBytes,
            DateTimeOffset.FromUnixTimeSeconds(snapshot.UnixSeconds)
        )
        {
            FirstRunStarted = last?.FirstRunStarted ?? BackupProgress.Of(state, settings).Started,
        };
        if (
            await cluster.WriteAsync([state.Put(mount.RecordName(), saved.Confirmed(state, result.Lineage))], token)
            is not Applied
        )
            throw new IOException("its restore was requested meanwhile");
    }

    // A mount whose service is scaled down keeps its last snapshot for as long as its project exists.
    IEnumerable<BindMount> ObsoleteMounts(ClusterState state)
    {
        var all = state.ReadAll<SavedMount>(SavedMount.Prefix);
        return from saved in all
            where saved.Run != run
            where
                saved.Repository != settings.Repository
                || !saved.Mount.HasProject(state)
                || settings.ExcludedPaths.Any(path => BindMount.IsWithin(saved.Mount.Path, path))
                || all.Exists(other =>
                    other.Run == run && (other.Mount.Contains(saved.Mount) || saved.Mount.Contains(other.Mount))
                )
            select saved.Mount;
    }

    /// <exception cref="IOException">One can't be restored.</exception>
    public async Task VerifyAsync(IReadOnlyList<SavedMount> mounts, CancellationToken token)
    {
        foreach (var (index, saved) in mounts.Index())
        {
            await report($"verifying bind mount {index + 1} of {mounts.Count}");
            if (
                await TryRestoreAsync(saved.Mount.Namespace, saved.ToSnapshot(), saved.Mount.Node, token) is { } failure
            )
                throw new IOException($"{saved.Mount}: {failure}");
        }
    }
}
