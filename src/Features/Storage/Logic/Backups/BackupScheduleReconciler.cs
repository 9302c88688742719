using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Jobs;

namespace Orchestrator.Reconcile.Volumes.Backups;

/// <summary>Creates a schedule's backups when they are due, and notes when one is overdue.</summary>
public static class BackupScheduleReconciler
{
    /// <summary>Finished VolumeBackups that stay for each claim, besides its latest successful one.</summary>
    const int History = 3;

    public static Plan Reconcile(ClusterState state, VolumeBackupSchedule schedule, DateTimeOffset now, Ids ids)
    {
        if (schedule.Metadata.DeletionTimestamp is not null)
            return Plan.Nothing;
        if (state.IsCopy())
            schedule = schedule with { Spec = schedule.Spec with { Suspend = true } }; // only its status is written
        var since = schedule.Status.LastScheduleTime ?? schedule.Metadata.CreationTimestamp;
        var lastRun = StoredTimes.IsFuture(since, now)
            ? StoredTimes.Repair(since, now)
            : schedule.Status.LastScheduleTime;
        var backups = state
            .ControlledBy<VolumeBackup>(VolumeBackup.KindName, schedule)
            .OrderByDescending(each => UnlessFuture(each.Metadata.CreationTimestamp, now))
            .ToLookup(each => each.Spec.ClaimName);
        var claims = ClaimsOf(state, schedule);
        var times = TimesOf(schedule, lastRun);
        var due = schedule.Spec.Suspend ? null : times.LastDue(now);
        List<Operation> operations =
        [
            .. from claim in claims
            where due is not null && !backups[claim.Name].Any(VolumeOperations.IsActive)
            let backup = BackupOf(schedule, claim.Name, due.GetValueOrDefault(), ids.Uid())
            where state.Find(backup.Key) is null
            select new Create(backup),
            .. from ofClaim in backups
            from old in ofClaim.Where(each => each.Status.IsFinished()).Skip(History)
            where old != LatestSuccess(ofClaim) && old.Metadata.DeletionTimestamp is null
            select new Delete(old.Key, old.Metadata.Uid),
        ];

        var successes = claims
            .Select(claim => UnlessFuture(LatestSuccess(backups[claim.Name])?.Metadata.CreationTimestamp, now))
            .ToList();
        // A selector that matches nothing backs up nothing, which must not look healthy.
        List<(string Name, DateTimeOffset? At)> deadlines =
            claims.Count == 0
                ?
                [
                    (
                        "any claim: the selector matches none",
                        DeadlineAfter(schedule, schedule.Status.LastSuccessfulTime, now)
                    ),
                ]
                :
                [
                    .. claims.Zip(successes, (claim, last) =>
                        (claim.Name, DeadlineAfter(schedule, last ?? claim.Since, now))
                    ),
                ];
        var overdue = deadlines.Where(each => each.At <= now).Select(each => each.Name).ToList();
        var updated = schedule with
        {
            Status = schedule.Status with
            {
                LastScheduleTime = due ?? lastRun,
                LastSuccessfulTime =
                    claims.Count == 0 ? schedule.Status.LastSuccessfulTime
                    : successes.Contains(null) ? null
                    : successes.Min(),
                Conditions = WithFailures(schedule, claims.Select(claim => backups[claim.Name]), now)
                    .With(
                        new Condition
                        {
                            Type = VolumeBackupScheduleStatus.Overdue,
                            Status = overdue.Count > 0 ? ConditionStatus.True : ConditionStatus.False,
                            Message = overdue.Count > 0 ? $"no recent backup of {string.Join(", ", overdue)}" : null,
                            LastTransitionTime = now,
                        }
                    ),
            },
        };
        if (!updated.SameStatusAs(schedule))
            operations.Add(new UpdateStatus(updated));
        var next = deadlines.Select(each => each.At).Where(at => at > now).Append(times.NextAfter(now)).Min();
        return new Plan(operations, NextCheck: next);
    }

    /// <summary>The first time of a cron schedule, in UTC, after another time.</summary>
    public static DateTimeOffset? NextAfter(string schedule, DateTimeOffset time) =>
        TimesOf(
                new()
                {
                    Metadata = new() { Name = "" },
                    Spec = new() { Schedule = schedule },
                },
                time
            )
            .NextAfter(time);

    // A failure is a problem at once, and not only when the backup is overdue.
    static IReadOnlyList<Condition> WithFailures(
        VolumeBackupSchedule schedule,
        IEnumerable<IEnumerable<VolumeBackup>> backups,
        DateTimeOffset now
    )
    {
        const string Type = "Degraded";
        var failed = backups
            .Select(newestFirst => newestFirst.FirstOrDefault(each => each.Status.IsFinished()))
            .FirstOrDefault(last => last?.Status.Phase == VolumeOperationPhase.Failed);
        return failed is null || schedule.Spec.Suspend
            ? [.. schedule.Status.Conditions.Where(each => each.Type != Type)]
            : schedule.Status.Conditions.With(
                new Condition
                {
                    Type = Type,
                    Status = ConditionStatus.True,
                    Message = $"the last backup of {failed.Spec.ClaimName} failed: {failed.Status.Message}",
                    LastTransitionTime = now,
                }
            );
    }

    static VolumeBackup? LatestSuccess(IEnumerable<VolumeBackup> newestFirst) =>
        newestFirst.FirstOrDefault(each => each.Status.Phase == VolumeOperationPhase.Succeeded);

    static DateTimeOffset? UnlessFuture(DateTimeOffset? time, DateTimeOffset now) =>
        StoredTimes.IsFuture(time, now) ? null : time;

    static DateTimeOffset? DeadlineAfter(VolumeBackupSchedule schedule, DateTimeOffset? time, DateTimeOffset now)
    {
        if (
            schedule.Spec.Suspend
            || new[] { time, schedule.Metadata.CreationTimestamp }.Max(each => UnlessFuture(each, now)) is not { } since
        )
            return null;
        return TimesOf(schedule, since)
            .NextAfter(since)
            ?.AddSeconds(schedule.Spec.OverdueSeconds ?? VolumeBackupScheduleSpec.DefaultOverdueSeconds);
    }

    // A claim that is named and missing still gets a backup, which fails with an Event.
    static List<(string Name, DateTimeOffset? Since)> ClaimsOf(ClusterState state, VolumeBackupSchedule schedule) =>
        schedule.Spec.ClaimName is { } name
            ? [(name, null)]
            :
            [
                .. from claim in state.In<PersistentVolumeClaim>(PersistentVolumeClaim.KindName, schedule.Namespace)
                where claim.IsBound() && schedule.Spec.Selector?.Matches(claim.Metadata.Labels) == true
                select (claim.Name, claim.Metadata.CreationTimestamp),
            ];

    static CronTimes TimesOf(VolumeBackupSchedule schedule, DateTimeOffset? last) =>
        new(
            new CronJob
            {
                Metadata = schedule.Metadata,
                Spec = new() { Schedule = schedule.Spec.Schedule, TimeZone = schedule.Spec.TimeZone },
                Status = new() { LastScheduleTime = last },
            }
        );

    static VolumeBackup BackupOf(VolumeBackupSchedule schedule, string claim, DateTimeOffset due, string uid) =>
        new()
        {
            Metadata = new()
            {
                Name = string.Create(
                    CultureInfo.InvariantCulture,
                    $"{schedule.Name}-{due:yyyyMMddHHmm}-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(claim)), 0, 4)}"
                ),
                Namespace = schedule.Namespace,
                Uid = uid,
                OwnerReferences = [Owners.ReferenceTo(schedule)],
            },
            Spec = new()
            {
                ClaimName = claim,
                Location = schedule.Spec.Location,
                Hooks = schedule.Spec.Hooks,
                MaxPauseSeconds = schedule.Spec.MaxPauseSeconds,
            },
        };
}
