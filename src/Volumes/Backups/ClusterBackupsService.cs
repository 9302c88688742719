using Google.Protobuf;
using Grpc.Core;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage.Operations;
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
            var state = await store.ReadAsync(context.CancellationToken);
            if (!ServerFeatures.AllHave(state, ServerFeatures.ClusterBackups) || store.ActiveKeyId is null)
                throw Rejected("scheduled cluster backups need all servers to be upgraded");
            if (state.Find(new(BackupLocation.KindName, "", BackupSettings.Location)) is not null)
                throw Rejected(
                    $"cluster backups need the name of the BackupLocation {BackupSettings.Location}; create that under another name"
                );
            var repository = await states.CreateAsync(request.Target, context.CancellationToken);
            if (Recovery.Of(state) is not null && BackupSettings.Of(state)?.Repository != repository)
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
                Scheduled(state) with
                {
                    Requested = state.Revision,
                    VerifyRequested = request.Verify ? state.Revision : Scheduled(state).VerifyRequested,
                }
            )
        );

    public override Task<ClusterBackupStatus> Suspend(ClusterBackupsRequest request, ServerCallContext context) =>
        ServeAsync(() => ChangeAsync(context, state => Scheduled(state) with { Suspended = true, Requested = 0 }));

    public override Task<ClusterBackupStatus> GetStatus(ClusterBackupsRequest request, ServerCallContext context) =>
        Task.FromResult(
            StatusOf(
                store.Current,
                clock.GetUtcNow(),
                Authorization.Allows(store.Current, context.User(), RequestAttributes.Everything)
            )
        );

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
            return new() { Revision = state.Revision };
        var (progress, recovery) = (BackupProgress.Of(state, settings), Recovery.Of(state));
        var activity = recovery?.Activity
            ?? progress.Activity
            ?? (settings.Requested > progress.Served ? "starting a backup" : "");
        List<string> problems =
        [
            .. recovery?.Problems ?? [],
            .. settings.Suspended && settings.Requested == 0 ? [] : progress.Problems(settings, now),
        ];
        return new()
        {
            Revision = state.Revision,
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
        };
    }

    static BackupSettings Scheduled(ClusterState state) =>
        BackupSettings.Of(state)
        ?? throw Rejected("no backups are scheduled; see `orch cluster backups schedule --help`");

    static RpcException Rejected(string why) => new(new Status(StatusCode.FailedPrecondition, why));

    async Task<ClusterBackupStatus> ChangeAsync(ServerCallContext context, Func<ClusterState, BackupSettings> change)
    {
        var state = await store.ReadAsync(context.CancellationToken);
        Command command = new($"{Guid.NewGuid():N}", clock.GetUtcNow(), context.User().Name)
        {
            Operations = [state.Put(BackupSettings.Name, change(state))],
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
