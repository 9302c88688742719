using Grpc.Core;
using Orchestrator.ApiServer.Access;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Registry;
using Orchestrator.Store;
using Orchestrator.Volumes.Backups;

namespace Orchestrator.Volumes.PartialRestore;

/// <summary>One cluster backup, with its state in memory.</summary>
sealed record OpenBackup(BackupId Id, ClusterState State, IReadOnlyDictionary<ResourceKey, SavedVolume> Volumes)
{
    public IReadOnlyList<BackupId> Available { get; init; } = [];
}

/// <summary>Finds a backup at the cluster's target, and opens its state and files.</summary>
sealed class BackupReader(
    ClusterStore store,
    StateBackups states,
    RegistryStorage storage,
    BlobFiles files,
    IClusterTrust trust
)
{
    /// <summary>Each takes a download of the state. The default retention keeps fewer.</summary>
    const int MaxSearched = 20;

    BackupSettings Settings =>
        BackupSettings.Of(store.Current)
        ?? throw new RpcException(
            new(StatusCode.FailedPrecondition, "no backups are scheduled; see `orch cluster backups schedule --help`")
        );

    BackupRepository Target => Settings.Target(trust.Open);

    string Scratch => Path.Combine(storage.Directory, "restic");

    public SnapshotFiles FilesOf(BackupId backup) => new(Target.ForState(), backup.Snapshot, Scratch);

    public SnapshotFiles FilesOf(SavedVolume volume) =>
        new(Target.ForVolumes(volume.Namespace), volume.Snapshot, Scratch);

    /// <param name="id">Empty for the newest one that holds what is wanted: a deletion may be noticed many backups later.</param>
    /// <param name="wanted">Names it in an error.</param>
    public async Task<OpenBackup> OpenAsync(
        string id,
        string wanted,
        Func<OpenBackup, bool> holds,
        CancellationToken token
    )
    {
        var all = await states.Open(Target.ForState()).ListAsync(token);
        if (all.Count == 0)
            await states.RequireAsync(Settings, Target, token);

        // Another series may be that of a copy of the cluster, so it is read only on request.
        var series = Settings.Series(store.Current);
        var candidates = all.Where(each =>
                id is "" ? each.Schedule == series : each.Id.StartsWith(id, StringComparison.Ordinal)
            )
            .TakeLast(MaxSearched)
            .Reverse()
            .ToList();
        if (id is not "" && candidates.Count != 1)
            throw NotFound($"no single backup begins with {id}", all);
        foreach (var candidate in candidates)
        {
            var state = await LoadAsync(IdOf(candidate), token);
            OpenBackup backup = new(
                IdOf(candidate),
                state,
                SavedVolume.All(state, Settings).ToDictionary(each => each.ClaimKey())
            )
            {
                Available = [.. all.Select(IdOf)],
            };
            if (holds(backup))
                return backup;
        }

        throw NotFound(
            $"{wanted} is not in {(id is "" ? "this cluster's latest backups" : $"backup {id}")}, or you may not read it there",
            all.Except(candidates)
        );
    }

    static BackupId IdOf(BackupSnapshot snapshot) =>
        new() { Snapshot = snapshot.Id[..ResticRepository.ShortIdLength], UnixSeconds = snapshot.UnixSeconds };

    static RpcException NotFound(string why, IEnumerable<BackupSnapshot> others)
    {
        var choices = string.Join(
            ", ",
            others
                .TakeLast(MaxSearched)
                .Select(each => $"{IdOf(each).Snapshot} ({DateTimeOffset.FromUnixTimeSeconds(each.UnixSeconds):u})")
        );
        return new(new(StatusCode.NotFound, choices is "" ? why : $"{why}; choose another with --snapshot: {choices}"));
    }

    // The Secrets in the temporary file are encrypted.
    async Task<ClusterState> LoadAsync(BackupId backup, CancellationToken token)
    {
        files.RequireRoom(0); // its size is unknown, so this only respects the disk's reserve
        var path = files.NewIncomingPath();
        try
        {
            await using (var file = File.Create(path))
                await FilesOf(backup)
                    .ReadAsync(
                        $"/{RegistryBackup.StateName}",
                        (content, cancel) => content.CopyToAsync(file, cancel),
                        token
                    );
            return OfflineStore.Inspect(path, new([]) { Keys = [Target.RecoveryKey()] }).State;
        }
        finally
        {
            File.Delete(path);
        }
    }
}
