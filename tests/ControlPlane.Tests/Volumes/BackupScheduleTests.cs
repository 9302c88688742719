using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Events;
using Orchestrator.Reconcile.Volumes.Backups;
using Phase = Orchestrator.Model.Storage.Operations.VolumeOperationPhase;

namespace Orchestrator.ControlPlane.Tests.Volumes;

public sealed class BackupScheduleTests
{
    static readonly DateTimeOffset Midnight = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    readonly List<string> _events = [];
    ClusterState _state = ClusterState.Empty;
    DateTimeOffset _now = Midnight;

    VolumeBackupSchedule Schedule => _state.All<VolumeBackupSchedule>(VolumeBackupSchedule.KindName).Single();

    List<VolumeBackup> Backups => [.. _state.All<VolumeBackup>(VolumeBackup.KindName)];

    bool IsOverdue => Schedule.Status.Conditions.IsTrue(VolumeBackupScheduleStatus.Overdue);

    [Fact]
    public void A_backup_is_created_once_at_each_time_and_not_while_the_last_one_runs()
    {
        Create(new() { Schedule = "0 3 * * *", ClaimName = "data" });
        Assert.Equal(Midnight.AddHours(3), At(hours: 0).NextCheck);
        Assert.Empty(Backups);

        At(hours: 3);
        At(hours: 27);
        Assert.Single(Backups);

        Finish(Phase.Succeeded);
        At(hours: 24 * 30);
        Assert.Equal(2, Backups.Count);
    }

    [Fact]
    public void Failures_are_events_and_make_it_overdue_until_a_backup_succeeds()
    {
        Create(new() { Schedule = "0 3 * * *", ClaimName = "data" });
        At(hours: 3);
        Finish(Phase.Succeeded);
        At(hours: 27);
        Finish(Phase.Failed);
        Assert.Equal(Midnight.AddHours(28), At(hours: 27).NextCheck);
        Assert.False(IsOverdue);
        Assert.True(Schedule.Status.Conditions.IsTrue("Degraded"));

        for (var day = 2; day < 8; day++)
        {
            At(hours: (day * 24) + 3);
            Finish(Phase.Failed);
        }

        At(hours: (7 * 24) + 4);
        Assert.True(IsOverdue);
        Assert.Equal(
            [Phase.Succeeded, Phase.Failed, Phase.Failed, Phase.Failed],
            Backups.Select(each => each.Status.Phase)
        );
        Assert.Equal(["VolumeBackupSucceeded", "VolumeBackupFailed", "BackupOverdue"], _events.Distinct());

        At(hours: (8 * 24) + 3);
        Finish(Phase.Succeeded);
        At(hours: (8 * 24) + 5);
        Assert.Equal((false, Midnight.AddDays(8).AddHours(3)), (IsOverdue, Schedule.Status.LastSuccessfulTime));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_selector_that_matches_nothing_is_overdue_unless_suspended(bool suspend)
    {
        Create(
            new()
            {
                Schedule = "@every 2h",
                Selector = new(),
                Suspend = suspend,
            }
        );
        At(hours: 3);
        Assert.Equal((!suspend, 0), (IsOverdue, Backups.Count));
    }

    void Create(VolumeBackupScheduleSpec spec) =>
        Write([
            new Create(
                new VolumeBackupSchedule
                {
                    Metadata = new()
                    {
                        Namespace = "shop",
                        Name = "nightly",
                        Uid = "u",
                    },
                    Spec = spec,
                }
            ),
        ]);

    Plan At(int hours)
    {
        _now = Midnight.AddHours(hours);
        Write(BackupScheduleReconciler.Reconcile(_state, Schedule, _now, new Ids(hours)).Operations);
        var settled = BackupScheduleReconciler.Reconcile(_state, Schedule, _now, new Ids(0));
        Assert.Empty(settled.Operations);
        return settled;
    }

    void Finish(Phase phase) =>
        Write([
            .. Backups
                .Where(VolumeOperations.IsActive)
                .Select(each => new UpdateStatus(each.With(new() { Phase = phase }))),
        ]);

    void Write(IReadOnlyList<Operation> operations)
    {
        var transition = StateMachine.Apply(
            _state,
            new Command($"{Guid.NewGuid()}", _now, "test") { Operations = operations }
        );
        Assert.IsType<Applied>(transition.Result);
        _state = transition.Next;
        _events.AddRange(
            transition
                .Changes.Where(ChangeEvents.Concerns)
                .SelectMany(each => ChangeEvents.Of(each, _state))
                .Select(each => each.Reason)
        );
    }
}
