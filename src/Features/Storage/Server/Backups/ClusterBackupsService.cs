using Google.Protobuf;
using Grpc.Core;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Reconcile;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Leading;
using Orchestrator.Store;

namespace Orchestrator.Volumes.Backups;

/// <summary>Schedules whole-cluster backups, and reports on them and on a restore.</summary>
sealed class ClusterBackupsService(
    ClusterStore store,
    StateBackups states,
    IClusterTrust trust,
    ControlPlaneOptions options,
    TimeProvider clock
) : ClusterBackups.ClusterBackupsBase
{
    public override Task<ClusterBackupStatus> Schedule(ScheduleBackupsRequest request, ServerCallContext context) =>
        ServeAsync(async () =>
        {
            if (ScheduleRules.Problems(request, clock.GetUtcNow()).ToList() is [_, ..] problems)
                throw RpcErrors.Invalid(string.Join("; ", problems));
            var state = Writable(await store.ReadAsync(context.CancellationToken));
            if (store.ActiveKeyId is null)
                throw Rejected(
                    "scheduled cluster backups need the encryption of Secrets, which starts once all servers run"
                );
            if (state.Find(new(BackupLocation.KindName, "", BackupSettings.Location)) is not null)
                throw Rejected(
                    $"cluster backups need the name of the BackupLocation {BackupSettings.Location}; create that under another name"
                );
            var repository = await states.CreateAsync(request.Target, context.CancellationToken);
            if (
                (Recovery.Of(state) is not null || SavedMount.All(state).Exists(each => each.IsAwaited(state)))
                && BackupSettings.Of(state)?.Repository != repository
            )
                throw Rejected(
                    "volumes are still to be restored from the present target; see `orch cluster backups status`"
                );
            return await ChangeAsync(context, now => new(
                    request.Target.Root,
                    trust.Seal(request.Target.ToByteArray()),
                    repository,
                    request.Schedule,
                    request.Keep.ToDictionary()
                )
                {
                    Id = BackupSettings.Of(now)?.Id ?? BackupSettings.NewId(),
                    ExcludedPaths = [.. request.ExcludedPaths],
                    VerifyDays = request.VerifyDays,
                    MaxPauseSeconds = request.MaxPauseSeconds,
                    Since = clock.GetUtcNow(),
                    Requested = now.Revision,
                    VerifyRequested = now.Revision,
                });
        });

    public override Task<ClusterBackupStatus> Start(StartBackupRequest request, ServerCallContext context) =>
        ServeAsync(() =>
            ChangeAsync(context, state =>
                Scheduled(Writable(state)) with
                {
                    Requested = state.Revision,
                    VerifyRequested = request.Verify ? state.Revision : Scheduled(state).VerifyRequested,
                }
            )
        );

    public override Task<ClusterBackupStatus> Suspend(ClusterBackupsRequest request, ServerCallContext context) =>
        ServeAsync(() =>
            ChangeAsync(context, state =>
                Scheduled(state) with
                {
                    Suspended = true,
                    ResumesOnActivation = false,
                    Requested = 0,
                }
            )
        );

    public override Task<ClusterBackupStatus> GetStatus(ClusterBackupsRequest request, ServerCallContext context)
    {
        var (state, now) = (store.Current, clock.GetUtcNow());
        var isAdministrator = Authorization.Allows(state, context.User(), RequestAttributes.Everything);
        var status = StatusOf(state, now, isAdministrator);
        if (isAdministrator && request.Node.Length > 0)
            status.RestoreHints.AddRange(RestoreHints.OfNode(state, request.Node, now));
        return Task.FromResult(status);
    }

    public override Task<ClusterBackupStatus> Activate(ActivateClusterRequest request, ServerCallContext context) =>
        ServeAsync(async () =>
        {
            var state = await store.ReadAsync(context.CancellationToken);
            if (!state.IsCopy())
                return StatusOf(state, clock.GetUtcNow(), isAdministrator: true);
            // On a network of its own, a copy may have the original's addresses.
            var others = CopyOrigin
                .Of(state)
                .Servers.ExceptBy(store.Members.Select(each => $"{each}"), each => each.Value);
            return
                !request.Force
                && await ClusterRestore.FindLiveServerAsync(others, context.CancellationToken) is { } alive
                ? throw Rejected(
                    $"the original's {alive}; stop it, or pass --force to let both use the same backup locations, receivers and addresses"
                )
                : await WriteAsync(context, [.. CopyOrigin.Activate(state, clock.GetUtcNow())]);
        });

    public override Task<ClusterBackupStatus> RestoreMount(RestoreMountRequest request, ServerCallContext context) =>
        ServeAsync(async () =>
        {
            var state = await store.ReadAsync(context.CancellationToken);
            var matches = SavedMount
                .All(state)
                .FindAll(each =>
                    each.Mount.Path == request.Path && (request.Node is "" || each.Mount.Node == request.Node)
                );
            if (matches.DistinctBy(each => each.Mount.Node).ToList() is not [var saved])
                throw Rejected(
                    matches.Count == 0
                        ? $"no bind mount {request.Path} has a backup; `orch cluster backups status` lists those that have one"
                        : $"several nodes have {request.Path}; choose one with --node"
                );
            if (request.Skip)
                return await WriteAsync(context, [.. matches.Select(each => each.Skip(state))]);
            if (!request.Overwrite && request.Snapshot.Length > 0)
                throw RpcErrors.Invalid("--snapshot needs --overwrite");
            if (saved.Mount.ReadyNode(state) is null)
                throw Rejected($"node {saved.Mount.Node} is not ready; join a machine of that name");
            var wanted = saved.ToSnapshot();
            if (request.Snapshot.Length > 0)
            {
                var all = await states
                    .Open(Scheduled(state).Target(trust.Open).ForVolumes(saved.Mount.Namespace))
                    .ListAsync(context.CancellationToken);
                wanted = all.Where(each =>
                        each.Claim == saved.Mount.Name()
                        && each.Id.StartsWith(request.Snapshot, StringComparison.Ordinal)
                    )
                    .ToList()
                    is [var only]
                    ? only
                    : throw Rejected(
                        $"no single snapshot begins with {request.Snapshot}; see `orch volume backups {saved.Mount.Name()} -n {saved.Mount.Namespace} --location {BackupSettings.Location}`"
                    );
            }

            MountRestore restore = new(wanted.Id, wanted.Bytes, request.Overwrite, state.Revision);
            return await WriteAsync(
                context,
                [state.Put(saved.Mount.RecordName(), saved with { Requested = restore, Failure = null })]
            );
        });

    public override Task<BackupSnapshots> List(ClusterBackupsRequest request, ServerCallContext context) =>
        ServeAsync(async () =>
        {
            var settings = Scheduled(store.Current);
            var target = settings.Target(trust.Open);
            var snapshots = await states.Open(target.ForState()).ListAsync(context.CancellationToken);
            if (snapshots.Count == 0)
                await states.RequireAsync(settings, target, context.CancellationToken);
            return new BackupSnapshots { Snapshots = { snapshots } };
        });

    public static ClusterBackupStatus StatusOf(ClusterState state, DateTimeOffset now, bool isAdministrator)
    {
        if (BackupSettings.Of(state) is not { } settings)
            return new() { Revision = state.Revision, IsCopy = state.IsCopy() };
        var (progress, recovery) = (BackupProgress.Of(state, settings), Recovery.Of(state));
        var mounts = SavedMount.All(state);
        var activity = recovery?.Activity
            ?? mounts
                .Where(each => each.IsDue(state) && each.Failure is null)
                .Select(each => $"restoring: {each.Mount}")
                .FirstOrDefault()
            ?? progress.Activity
            ?? (settings.Requested > progress.Served ? "starting a backup" : "");
        List<string> problems =
        [
            .. recovery?.Problems ?? [],
            .. mounts.Select(each => each.Problem(state)).OfType<string>(),
            .. settings.Suspended && settings.Requested == 0 ? [] : progress.Problems(settings, now),
        ];
        return new()
        {
            Revision = state.Revision,
            IsCopy = state.IsCopy(),
            Schedule = settings.Schedule,
            Suspended = settings.Suspended,
            BackupUnixSeconds = progress.Saved?.ToUnixTimeSeconds() ?? 0,
            VerifiedUnixSeconds = progress.Verified?.ToUnixTimeSeconds() ?? 0,
            Target = isAdministrator ? settings.Root : "",
            Activity = isAdministrator ? activity : activity.Split(':')[0],
            Problems =
            {
                isAdministrator || problems.Count == 0
                    ? problems
                    : ["backups are failing; an administrator can see why"],
            },
            Excluded = { isAdministrator ? SavedVolume.Excluded(state) : [] },
            ExcludedPaths = { isAdministrator ? settings.ExcludedPaths : [] },
            BindMounts =
            {
                isAdministrator
                    ? mounts.Select(each =>
                        $"{each.Mount}, as {each.Mount.Namespace}/{each.Mount.Name()}, at {each.Taken:u}"
                    )
                    : [],
            },
        };
    }

    static ClusterState Writable(ClusterState state) =>
        state.IsCopy() ? throw Rejected($"no backup is written: {ClusterCopy.Reason}") : state;

    static BackupSettings Scheduled(ClusterState state) =>
        BackupSettings.Of(state)
        ?? throw Rejected("no backups are scheduled; see `orch cluster backups schedule --help`");

    static RpcException Rejected(string why) => new(new Status(StatusCode.FailedPrecondition, why));

    async Task<ClusterBackupStatus> ChangeAsync(ServerCallContext context, Func<ClusterState, BackupSettings> change)
    {
        var state = await store.ReadAsync(context.CancellationToken);
        return await WriteAsync(context, [state.Put(BackupSettings.Name, change(state))]);
    }

    async Task<ClusterBackupStatus> WriteAsync(ServerCallContext context, IReadOnlyList<Operation> operations)
    {
        Command command = new($"{Guid.NewGuid():N}", clock.GetUtcNow(), context.User().Name)
        {
            Operations = operations,
        };
        return await store.WriteAsync(command, context.CancellationToken) is not Applied and var result
            ? throw RpcErrors.Of(result)
            : StatusOf(await store.ReadAsync(context.CancellationToken), clock.GetUtcNow(), isAdministrator: true);
    }

    async Task<T> ServeAsync<T>(Func<Task<T>> serve)
    {
        try
        {
            return await RpcErrors.Translated(serve);
        }
        catch (ResticException failure) when (failure.IsWrongPassword)
        {
            throw Rejected(
                "the target holds backups under another recovery key; pass that key, or choose another target"
            );
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or VolumeOperationException)
        {
            throw Rejected($"server {options.ServerName} can't use the target: {failure.Message}");
        }
    }
}
