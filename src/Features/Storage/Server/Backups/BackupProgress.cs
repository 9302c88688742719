using System.Text.Json.Serialization.Metadata;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Volumes.Backups;
using Orchestrator.ServerCore.Leading;

namespace Orchestrator.Volumes.Backups;

/// <summary>What the leader has done of a schedule. Pure.</summary>
/// <param name="Repository">The progress of another target does not count.</param>
sealed record BackupProgress(string Repository) : IJsonRecord<BackupProgress>
{
    static JsonTypeInfo<BackupProgress> IJsonRecord<BackupProgress>.Json => BackupJson.Default.BackupProgress;

    public const string Name = "cluster-backup-progress";

    static readonly TimeSpan RetryDelay = TimeSpan.FromHours(1);

    /// <summary>How long after its time a backup is overdue, if it has not begun and if it runs.</summary>
    static readonly TimeSpan StartGrace = TimeSpan.FromHours(1),
        RunGrace = TimeSpan.FromHours(6);

    /// <summary>The run in progress, which the next leader continues.</summary>
    public string? Run { get; init; }

    public string? Activity { get; init; }

    public DateTimeOffset? Started { get; init; }

    /// <summary>The last requests that a run has begun, and that a verification has answered.</summary>
    public long Served { get; init; }

    /// <inheritdoc cref="Served"/>
    public long VerifyServed { get; init; }

    /// <summary>The start of the last run that saved the state.</summary>
    public DateTimeOffset? Saved { get; init; }

    /// <summary>The start of the last complete run that passed a trial restore.</summary>
    public DateTimeOffset? Verified { get; init; }

    public string? VerifiedSnapshot { get; init; }

    /// <summary>Of the last run.</summary>
    public IReadOnlyList<string> Failures
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Stays until a trial restore passes.</summary>
    public string? VerifyFailure { get; init; }

    /// <summary>The options that a restored server needs to have the same pod network.</summary>
    public string ServerOptions
    {
        get;
        init => field = value ?? "";
    } = "";

    public static BackupProgress Of(ClusterState state, BackupSettings settings) =>
        state.Read<BackupProgress>(Name) is { } progress && progress.Repository == settings.Repository
            ? progress
            : new(settings.Repository);

    /// <summary>Null if no run is planned.</summary>
    public DateTimeOffset? NextRun(BackupSettings settings) =>
        Run is not null || settings.Requested > Served ? DateTimeOffset.MinValue
        : settings.Suspended ? null
        : new[] { DueAfter(settings, Started), Started != Saved ? Started + RetryDelay : null }.Min();

    /// <summary>Without the times that are in the future, so that a backup and a verification are due.</summary>
    public BackupProgress Repaired(DateTimeOffset now) =>
        this with
        {
            Started = Run is null && StoredTimes.IsFuture(Started, now) ? null : StoredTimes.Repair(Started, now),
            Saved = StoredTimes.IsFuture(Saved, now) ? null : Saved,
            Verified = StoredTimes.IsFuture(Verified, now) ? null : Verified,
        };

    // Runs start a moment apart each day, which must not postpone a verification by a whole day.
    public bool NeedsVerification(BackupSettings settings) =>
        VerifyFailure is not null
        || settings.VerifyRequested > VerifyServed
        || !(Started - Verified < TimeSpan.FromDays(settings.VerifyDays) - StartGrace);

    public IEnumerable<string> Problems(BackupSettings settings, DateTimeOffset now)
    {
        if (
            DueAfter(settings, Saved) is { } due
            && !settings.Suspended
            && now > due + (Run is null ? StartGrace : RunGrace)
        )
            yield return $"the backup that was due at {due:u} is overdue";
        if (Started > now + StartGrace && !settings.Suspended)
            yield return $"none is scheduled, because the last one is dated in the future, at {Started:u}; check the clocks, and run `orch cluster backups now`";
        if (VerifyFailure is not null)
            yield return $"a trial restore failed: {VerifyFailure}";
        foreach (var failure in Failures)
            yield return failure;
    }

    static DateTimeOffset? DueAfter(BackupSettings settings, DateTimeOffset? time) =>
        BackupScheduleReconciler.NextAfter(settings.Schedule, time > settings.Since ? time.Value : settings.Since);
}
