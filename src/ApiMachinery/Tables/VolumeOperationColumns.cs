using Orchestrator.Model.Meta;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Tables;
using Orchestrator.Model.Values;

namespace Orchestrator.ApiMachinery.Tables;

/// <summary>What a list shows of moves, backups, restores, schedules and locations.</summary>
static class VolumeOperationColumns
{
    static readonly Column Claim = new("CLAIM", static (each, _) => ((IVolumeOperation)each).ClaimKey().Name);
    static readonly Column Phase = Of("PHASE", static status => status.Phase.ToString());
    static readonly Column Snapshot = Of("SNAPSHOT", static status => status.Snapshot);
    static readonly Column Progress = Of("PROGRESS", static status => status.TotalBytes is not { } total ? null
        : status.Phase == VolumeOperationPhase.Succeeded ? ByteSize.Text(total)
        : $"{ByteSize.Text(Math.Min(status.Bytes ?? 0, total))} / {ByteSize.Text(total)}");

    public static readonly Column Message = Of("MESSAGE", static status => status.Message) with { Wide = true };

    public static readonly IReadOnlyList<Column> Move =
    [
        Claim,
        Of("FROM", static status => status.SourceNode),
        Of("TO", static status => status.Node),
        Phase,
        Progress,
    ];

    public static readonly IReadOnlyList<Column> Backup = [Claim, Phase, Snapshot, Progress];

    public static readonly IReadOnlyList<Column> Restore =
    [
        Claim,
        Of("NODE", static status => status.Node),
        Phase,
        Snapshot,
        Progress,
    ];

    public static readonly IReadOnlyList<Column> Schedule =
    [
        new("SCHEDULE", static (each, _) => ((VolumeBackupSchedule)each).Spec.Schedule),
        new("SUSPEND", static (each, _) => ((VolumeBackupSchedule)each).Spec.Suspend.ToString()),
        new("LAST SUCCESS", static (each, now) =>
            ((VolumeBackupSchedule)each).Status.LastSuccessfulTime is { } last
                ? Durations.Text(now - last)
                : Columns.None
        ),
        new("OVERDUE", static (each, _) =>
            ((VolumeBackupSchedule)each).Status.Conditions.IsTrue(VolumeBackupScheduleStatus.Overdue).ToString()
        ),
    ];

    public static readonly IReadOnlyList<Column> Location =
    [
        new("LOCATION", static (each, _) => ((BackupLocation)each).Root()),
        new("NAMESPACES", static (each, _) => string.Join(',', ((BackupLocation)each).Spec.Namespaces)),
    ];

    static Column Of(string name, Func<VolumeOperationStatus, string?> cell) =>
        new(name, (each, _) => cell(((IVolumeOperation)each).Status).Or(Columns.None));
}
