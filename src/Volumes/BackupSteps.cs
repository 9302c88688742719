using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Reconcile.Volumes;
using Orchestrator.Reconcile.Volumes.Moves;
using Phase = Orchestrator.Model.Storage.Operations.VolumeOperationPhase;

namespace Orchestrator.Volumes;

/// <summary>One attempt at a backup, or at a restore up to its switch.</summary>
sealed class BackupSteps(OperationRun run)
{
    readonly VolumeCluster _cluster = run.Cluster;

    public async Task BackUpAsync(VolumeBackup backup, CancellationToken token)
    {
        var state = _cluster.Current();
        var (claim, volume) = MovePlan.Bound(state, backup.ClaimKey());
        var (node, hooks) = (claim.NodeName()!, backup.Spec.Hooks); // it is bound to one
        var schedule = backup.Metadata.Controller() is { Kind: VolumeBackupSchedule.KindName } owner
            ? state.Find<VolumeBackupSchedule>(owner.Kind, backup.Namespace, owner.Name)
            : null;
        var clusterRun = BackupSettings.RunOf(backup);
        if (clusterRun is null && BackupRepositories.ClusterBackupAt(state, backup.Spec.Location) is not null)
            throw new VolumeOperationException(
                $"only whole-cluster backups write to the location {BackupSettings.Location}"
            );
        // A namespace's editor can set an owner, but must not prune the cluster's backups. Restores take no lock.
        var keep = clusterRun is null && !IsRestoring(state, backup.Namespace) ? schedule?.Spec.Keep : null;
        BackupVolume request = new()
        {
            Repository = BackupRepositories
                .Of(state, backup.Namespace, backup.Spec.Location, _cluster.Unseal)
                .OnNode(state, node),
            Snapshot = new BackupSnapshot
            {
                Claim = claim.Name,
                Incarnation = SnapshotChoice.IncarnationOf(state),
                Schedule = clusterRun ?? schedule?.Name ?? "",
                RequestedBytes = Math.Max(claim.RequestedBytes(), volume.LimitBytes()),
                StorageClass =
                    claim.Annotation(VolumeAnnotations.Replicated) is not null && volume.IsReplicated()
                        ? ReplicatedVolumes.ClassName
                    : volume.IsBuiltIn() ? claim.Spec.StorageClassName ?? ""
                    : "",
                AccessModes = { claim.Spec.AccessModes.Select(mode => mode.ToString()) },
            },
            Method = BackupMethods.Of(claim)
                ?? throw new VolumeOperationException($"claim {claim.Name}: {BackupMethods.Invalid}"),
            MaxPauseSeconds = backup.Spec.MaxPauseSeconds ?? VolumeBackupSpec.DefaultMaxPauseSeconds,
            HookContainer = hooks?.Container ?? "",
            PreHook = { hooks?.Pre ?? [] },
            PostHook = { hooks?.Post ?? [] },
            HookTimeoutSeconds = hooks?.TimeoutSeconds ?? BackupHooks.DefaultTimeoutSeconds,
            Retention = { (keep?.Rules() ?? []).ToDictionary() },
        };
        if (state.Find<Model.Nodes.Node>(Model.Nodes.Node.KindName, "", node)?.IsReady() != true)
            throw new VolumeOperationException($"its node {node} is not ready");
        await run.CommitAsync(
            status => status with { Phase = Phase.Copying, Message = null, SourceNode = node },
            token
        );

        VolumeCall call = new() { Backup = request, Volumes = { volume.OnNode(claim) } };
        VolumeReport result = new();
        await run.WhileReadyAsync(
            [node],
            async ready =>
                result = await _cluster.Nodes.AskAsync(node, call, ready, report => run.ReportAsync(report, ready)),
            token
        );
        if (result.Lineage is "" && keep is not null)
            result.Warning = $"old snapshots are kept until node {node} is upgraded";
        await run.FinishAsync(
            status =>
                status with
                {
                    Snapshot = result.Snapshot,
                    Method = result.Method is "" ? BackupMethods.Copy : result.Method,
                    Warning =
                        result.Method is "" && request.Method == BackupMethods.Live
                            ? $"node {node} makes a copy until it is upgraded"
                            : null,
                    TotalBytes = result.TotalBytes,
                    PauseMilliseconds = result.PauseMilliseconds,
                    Message = result.Warning is "" ? null : result.Warning,
                },
            token,
            (now, _) =>
                [
                    .. BackupMounts.Remember(now, request.Repository, node, result.MountPoint),
                    .. Pruned(now, backup, result),
                ]
        );
    }

    public static bool IsRestoring(ClusterState state, string @namespace) =>
        state
            .All<VolumeRestore>(VolumeRestore.KindName)
            .Any(each => each.IsActive() && (each.Spec.SourceNamespace ?? each.Namespace) == @namespace);

    public async Task RestoreAsync(VolumeRestore restore, CancellationToken token)
    {
        var state = _cluster.Current();
        var (claim, old) = Restorable(state, restore);
        var repository = RestoreSource.Of(state, restore, _cluster.Unseal);
        var reader = BackupRepositories.Reader(state, claim.Key, restore.Spec.Node);
        if (restore.Spec.Node is not null && VolumeTargets.Problem(state, [claim], reader) is { } unfit)
            throw new VolumeOperationException(unfit);
        SnapshotChoice choice = new(
            state,
            claim.Key with
            {
                Name = restore.Spec.SourceClaimName ?? claim.Name,
            },
            await _cluster.Nodes.ListAsync(reader, repository.OnNode(state, reader), token)
        );
        // A retry takes the snapshot that was shown, also if a newer one has come.
        var snapshot = choice.Pick(restore.Spec.Snapshot ?? restore.Status.Snapshot);

        // The node is filled in below.
        var like =
            old is not null && old.LimitBytes() >= claim.RequestedBytes()
                ? old
                : ClaimReconciler.VolumeOf(state, claim, reader);
        var volume = like.OnNode(claim);
        volume.Bytes = snapshot.Bytes;
        var node = await TargetAsync(state, restore, claim, volume, token);
        var incoming = VolumeSwitch.Incoming(like, restore, claim.Name, node, $"{Guid.NewGuid()}");
        volume.Name = incoming.Name;
        await run.CommitAsync(
            status =>
                status with
                {
                    Phase = Phase.Copying,
                    Message = null,
                    SourceNode = claim.NodeName(),
                    Node = node,
                    Snapshot = snapshot.Id[..ResticRepository.ShortIdLength],
                    Warning = choice.WarningFor(snapshot),
                    TotalBytes = snapshot.Bytes,
                    Volumes =
                    [
                        new()
                        {
                            Claim = claim.Name,
                            From = claim.IsBound() ? claim.Spec.VolumeName : null,
                            To = incoming.Name,
                        },
                    ],
                },
            token,
            (_, _) => [new Create(incoming)]
        );

        VolumeCall call = new()
        {
            Restore = new() { Repository = repository, Snapshot = snapshot },
            Volumes = { volume },
        };
        SwitchSteps steps = new(run);
        await run.WhileReadyAsync(
            [node],
            async ready =>
            {
                await _cluster.Nodes.AskAsync(node, call, ready, report => run.ReportAsync(report, ready));
                await steps.StopPodsAsync(restore.Spec.Force, ready);
            },
            token
        );
        await steps.SwitchAsync(token);
    }

    static IEnumerable<Operation> Pruned(ClusterState state, VolumeBackup latest, VolumeReport result) =>
        from backup in state.In<VolumeBackup>(VolumeBackup.KindName, latest.Namespace)
        where backup.Status.Snapshot is { } id && result.RemovedSnapshots.Contains(id)
        select new UpdateStatus(backup.With(backup.Status with { Message = "retention has removed its snapshot" }));

    static (PersistentVolumeClaim Claim, PersistentVolume? Old) Restorable(ClusterState state, VolumeRestore restore)
    {
        var name = restore.Spec.ClaimName;
        if (state.Find(restore.ClaimKey()) is not PersistentVolumeClaim claim || claim.IsBeingDeleted())
            throw new VolumeOperationException($"there is no claim {name}; create it together with the restore");
        var old = claim.IsBound() ? VolumeSwitch.Find(state, claim.Spec.VolumeName) : null;
        var problem =
            claim.Spec.VolumeName is not null && !restore.Spec.Overwrite
                ? $"claim {name} has the volume {claim.Spec.VolumeName}; set overwrite to replace it"
            : old?.IsBuiltIn() == false || (old is null && !VolumeChoice.CanBeProvisioned(state, claim))
                ? $"claim {name} is not of a built-in StorageClass; restore to a new claim"
            : VolumeTargets.WhyNotRestartable(
                state,
                ClaimGroup.PodsOf(state, claim.Namespace, [name]),
                restore.Spec.Force
            );
        return problem is null ? (claim, old) : throw new VolumeOperationException(problem);
    }

    // The claim stays where it is, or joins the other claims of its pods, if such a node is available.
    Task<string> TargetAsync(
        ClusterState state,
        VolumeRestore restore,
        PersistentVolumeClaim claim,
        NodeVolume volume,
        CancellationToken token
    )
    {
        var node = restore.Spec.Node
            ?? ClaimGroup
                .Of(state, claim.Key)
                .Select(each => each.NodeName())
                .FirstOrDefault(each => each is not null && VolumeTargets.Problem(state, [claim], each) is null);
        var pods = ClaimGroup.PodsOf(state, restore.Namespace, [claim.Name]);
        return MovePlan.ChooseAsync(
            state,
            _cluster.Nodes,
            [claim],
            pods,
            [volume],
            each => (node ?? each) == each,
            token
        );
    }
}
