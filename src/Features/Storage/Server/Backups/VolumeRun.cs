using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.Contracts.Time;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.ServerCore.Leading;

namespace Orchestrator.Volumes.Backups;

/// <summary>The volumes of one whole-cluster backup: an ordinary VolumeBackup of each claim.</summary>
/// <param name="open">Opens a repository on this server.</param>
/// <param name="report">Gets what it is doing.</param>
sealed partial class VolumeRun(
    VolumeCluster cluster,
    BackupSettings settings,
    BackupRepository target,
    string run,
    Func<BackupRepository, ResticRepository> open,
    Func<string, Task> report
)
{
    /// <summary>The second round retries failures, and takes the claims that have come meanwhile.</summary>
    const int Rounds = 2;

    /// <summary>A check may fail because of its node, as on an earlier release, which needs space for a copy.</summary>
    const int VerifyNodes = 2;

    /// <summary>One volume that hangs must not keep the state from being saved.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromHours(12);

    /// <summary>Long enough for a node or a pod to restart.</summary>
    static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(20);

    static readonly TimeSpan Recheck = TimeSpan.FromMinutes(1);

    readonly Dictionary<string, IReadOnlyList<BackupSnapshot>> _snapshots = [];

    /// <returns>Why claims have no new snapshot. They keep their last one.</returns>
    public async Task<List<string>> BackUpAsync(CancellationToken token)
    {
        Dictionary<ResourceKey, string> rejected = [];
        List<PersistentVolumeClaim> claims = [];
        var deadline = cluster.Clock.GetMonotonicNow() + Timeout;
        for (var round = 0; round < Rounds && cluster.Clock.GetMonotonicNow() < deadline; round++)
        {
            if (claims.Exists(claim => BackupOf(claim)?.Status.Phase == VolumeOperationPhase.Failed))
                await cluster.ChangeAsync(cluster.Current().Revision, _ => false, RetryDelay, token);
            claims =
            [
                .. SavedVolume
                    .Covered(cluster.Current())
                    .Where(each => each.Volume.Status.Usage != VolumeUsage.Unused)
                    .Select(each => each.Claim),
            ];
            // In one transaction, so that the claims of a pod are saved at one instant.
            var groups = claims
                .Where(claim => BackupOf(claim) is null or { Status.Phase: VolumeOperationPhase.Failed })
                .GroupBy(claim => (claim.Namespace, claim.NodeName()));
            foreach (var group in groups)
            {
                if (await cluster.WriteAsync([.. group.Select(Start)], token) is not Applied and var result)
                    group.ToList().ForEach(claim => rejected[claim.Key] = $"{result}");
            }

            await WaitAsync(claims, deadline, token);
        }

        List<string> failures = [];
        foreach (
            var claim in claims.Where(claim => cluster.Current().Find(claim.Key)?.Metadata.Uid == claim.Metadata.Uid)
        )
        {
            var failure = BackupOf(claim)?.Status switch
            {
                null => rejected.GetValueOrDefault(claim.Key, "its VolumeBackup was deleted"),
                { Phase: VolumeOperationPhase.Succeeded, Snapshot: { } id } => await RecordAsync(claim, id, token),
                var status => status.Message ?? $"it did not finish within {Timeout.TotalHours} hours",
            };
            if (failure is not null)
                failures.Add($"claim {claim.Namespace}/{claim.Name} was not backed up: {failure}");
        }

        failures.AddRange(await BackUpMountsAsync(token));
        await CleanUpAsync(token);
        return failures;
    }

    /// <summary>Has a node read and check each snapshot.</summary>
    /// <exception cref="IOException">One can't be restored.</exception>
    public async Task VerifyAsync(IReadOnlyList<SavedVolume> volumes, CancellationToken token)
    {
        foreach (var (index, saved) in volumes.Index())
        {
            await report($"verifying volume {index + 1} of {volumes.Count}");
            var own = (cluster.Current().Find(saved.ClaimKey()) as PersistentVolumeClaim)?.NodeName();
            if (await TryRestoreAsync(saved.Namespace, saved.ToSnapshot(), own, token) is { } failure)
                throw new IOException($"claim {saved.Namespace}/{saved.Claim}: {failure}");
        }
    }

    /// <summary>Removes the snapshots of this series that no kept state needs.</summary>
    public async Task PruneAsync(string series, IReadOnlySet<string> neededRuns, CancellationToken token)
    {
        foreach (
            var (@namespace, snapshots) in _snapshots.Where(each =>
                !BackupSteps.IsRestoring(cluster.Current(), each.Key)
                && !SavedMount
                    .All(cluster.Current())
                    .Exists(saved => saved.Mount.Namespace == each.Key && saved.Requested is not null)
            )
        )
        {
            var own = snapshots.Where(each => each.Schedule.StartsWith($"{series}-", StringComparison.Ordinal));
            await open(target.ForVolumes(@namespace))
                .RemoveAsync(
                    ResticRepository.Superseded(own).Where(each => !neededRuns.Contains(each.Schedule)),
                    token
                );
        }
    }

    string NameOf(PersistentVolumeClaim claim) => $"cluster-{BackupSettings.UidOf(run, claim.Key)[^12..]}";

    VolumeBackup? BackupOf(PersistentVolumeClaim claim) =>
        cluster.Current().Find<VolumeBackup>(VolumeBackup.KindName, claim.Namespace, NameOf(claim)) is { } backup
        && BackupSettings.RunOf(backup) == run
            ? backup
            : null;

    Operation Start(PersistentVolumeClaim claim)
    {
        // The claim's own schedule knows what its application needs.
        var own = cluster
            .Current()
            .In<VolumeBackupSchedule>(VolumeBackupSchedule.KindName, claim.Namespace)
            .FirstOrDefault(each =>
                each.Spec.ClaimName == claim.Name || each.Spec.Selector?.Matches(claim.Metadata.Labels) == true
            );
        VolumeBackup backup = new()
        {
            Metadata = new()
            {
                Name = NameOf(claim),
                Namespace = claim.Namespace,
                Uid = BackupSettings.UidOf(run, claim.Key),
                Annotations = new Dictionary<string, string> { [BackupSettings.RunAnnotation] = run },
            },
            Spec = new()
            {
                ClaimName = claim.Name,
                Location = BackupSettings.Location,
                Hooks = own?.Spec.Hooks,
                MaxPauseSeconds = own?.Spec.MaxPauseSeconds ?? settings.MaxPauseSeconds,
            },
        };
        return BackupOf(claim) is { } failed ? new UpdateStatus(failed.With(new())) : new Create(backup);
    }

    async Task WaitAsync(List<PersistentVolumeClaim> claims, DateTimeOffset deadline, CancellationToken token)
    {
        while (cluster.Clock.GetMonotonicNow() < deadline)
        {
            var revision = cluster.Current().Revision;
            var active = claims.Count(claim => BackupOf(claim)?.IsActive() == true);
            if (active == 0)
                return;
            await report($"backing up volumes: {claims.Count - active} of {claims.Count} done");
            await cluster.ChangeAsync(revision, change => change.Key.Kind == VolumeBackup.KindName, Recheck, token);
        }
    }

    // A snapshot counts only if this server sees it too: the node's directory may be another than ours.
    async Task<BackupSnapshot> FindAsync(string @namespace, string id, string? node, CancellationToken token)
    {
        if (!_snapshots.TryGetValue(@namespace, out var all))
            _snapshots[@namespace] = all = await open(target.ForVolumes(@namespace)).ListAsync(token);
        return all.FirstOrDefault(each => each.Id.StartsWith(id, StringComparison.Ordinal))
            ?? throw new IOException(
                $"the leader does not see the snapshot that node {node} wrote; {target.Root} must be shared by all machines"
            );
    }

    async Task<string?> RecordAsync(PersistentVolumeClaim claim, string id, CancellationToken token)
    {
        BackupSnapshot snapshot;
        try
        {
            snapshot = await FindAsync(claim.Namespace, id, claim.NodeName(), token);
        }
        catch (IOException failure)
        {
            return failure.Message;
        }

        SavedVolume saved = new(
            settings.Repository,
            claim.Namespace,
            claim.Name,
            claim.Metadata.Uid,
            run,
            snapshot.Id,
            snapshot.Bytes,
            snapshot.ApparentBytes,
            DateTimeOffset.FromUnixTimeSeconds(snapshot.UnixSeconds)
        );
        return
            await cluster.WriteAsync([cluster.Current().Put(saved.RecordName(), saved)], token)
                is not Applied
                    and var result
            ? $"{result}"
            : null;
    }

    async Task CleanUpAsync(CancellationToken token)
    {
        var state = cluster.Current();
        var records = state
            .Records(SavedVolume.Prefix)
            .ExceptBy(SavedVolume.All(state, settings).Select(each => each.RecordName()), each => each.Name);
        var backups = state
            .All<VolumeBackup>(VolumeBackup.KindName)
            .Where(each => BackupSettings.RunOf(each) is { } its && (its != run || each.IsActive()));
        foreach (var old in records.Concat<Resource>(backups))
            await cluster.WriteAsync([new Delete(old.Key, old.Metadata.Uid)], token); // it may be gone already
    }

    async Task<string?> TryRestoreAsync(
        string @namespace,
        BackupSnapshot snapshot,
        string? own,
        CancellationToken token
    )
    {
        var state = cluster.Current();
        VolumeCall call = new()
        {
            Verify = new() { Repository = target.ForVolumes(@namespace), Snapshot = snapshot },
        };
        string? first = null;
        foreach (
            var node in state
                .All<Node>(Node.KindName)
                .Where(each => each.IsReady())
                .OrderBy(each => each.Name != own)
                .Take(VerifyNodes)
        )
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
            limit.CancelAfter(Timeout);
            try
            {
                await cluster.Nodes.AskAsync(node.Name, call, limit.Token);
                return null;
            }
            catch (Exception failure)
                when (failure is RpcException or IOException or OperationCanceledException
                    && !token.IsCancellationRequested
                )
            {
                first ??= failure.Reason();
            }
        }

        return first ?? "no node is ready";
    }
}
