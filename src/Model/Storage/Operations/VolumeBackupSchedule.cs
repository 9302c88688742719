using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;
using Orchestrator.Model.Values;

namespace Orchestrator.Model.Storage.Operations;

/// <summary>Creates a <see cref="VolumeBackup"/> of each of its claims at the times of a cron schedule.</summary>
public sealed record VolumeBackupSchedule()
    : Resource<VolumeBackupScheduleSpec, VolumeBackupScheduleStatus>(VolumeOperations.ApiVersion, KindName)
{
    public const string KindName = "VolumeBackupSchedule";
}

public sealed record VolumeBackupScheduleSpec : Extensible
{
    public const int DefaultOverdueSeconds = 3600;

    /// <summary>As a CronJob's.</summary>
    public string Schedule
    {
        get;
        init => field = value ?? "";
    } = "";

    public string? TimeZone { get; init; }

    public bool Suspend { get; init; }

    /// <summary>Either this or the selector.</summary>
    public string? ClaimName { get; init; }

    public LabelSelector? Selector { get; init; }

    public string? Location { get; init; }

    public BackupHooks? Hooks { get; init; }

    public int? MaxPauseSeconds { get; init; }

    /// <summary>Null keeps every snapshot.</summary>
    public BackupRetention? Keep { get; init; }

    /// <summary>How long after a scheduled time without a successful backup it is overdue.</summary>
    public int? OverdueSeconds { get; init; }
}

/// <summary>How many of a schedule's snapshots of each claim stay, as in <c>restic forget</c>.</summary>
public sealed record BackupRetention : Extensible
{
    public int? Last { get; init; }

    public int? Hourly { get; init; }

    public int? Daily { get; init; }

    public int? Weekly { get; init; }

    public int? Monthly { get; init; }

    public int? Yearly { get; init; }

    /// <summary>The counts that are set, by their field names.</summary>
    public IEnumerable<(string Name, int Count)> Rules() =>
        new (string Name, int? Count)[]
        {
            ("last", Last),
            ("hourly", Hourly),
            ("daily", Daily),
            ("weekly", Weekly),
            ("monthly", Monthly),
            ("yearly", Yearly),
        }
            .Where(rule => rule.Count is not null)
            .Select(rule => (rule.Name, rule.Count.GetValueOrDefault()));
}

public sealed record VolumeBackupScheduleStatus : Extensible
{
    public const string Overdue = "Overdue";

    public DateTimeOffset? LastScheduleTime { get; init; }

    /// <summary>When the oldest of its claims' latest successful backups was created.</summary>
    public DateTimeOffset? LastSuccessfulTime { get; init; }

    public IReadOnlyList<Condition> Conditions
    {
        get;
        init => field = value ?? [];
    } = [];
}
