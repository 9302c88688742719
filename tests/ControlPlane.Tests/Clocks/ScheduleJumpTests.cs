using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.Contracts.Time;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Jobs;
using Orchestrator.Reconcile.Volumes.Backups;
using Orchestrator.ServerCore.Leading;
using Orchestrator.Testing;
using Orchestrator.Volumes;
using Orchestrator.Volumes.Backups;

namespace Orchestrator.ControlPlane.Tests.Clocks;

public sealed class ScheduleJumpTests
{
    readonly SteppedClock _wall = new();
    readonly Ids _ids = new(1);

    DateTimeOffset Now => _wall.GetUtcNow();

    ObjectMeta Metadata =>
        new()
        {
            Name = "a",
            Namespace = "a",
            Uid = "a",
            CreationTimestamp = Now,
        };

    [Theory]
    [InlineData("* * * * *", false)]
    [InlineData("@every 1m", false)]
    [InlineData("* * * * *", true)]
    public void A_schedule_goes_on_after_any_jump_and_a_small_step_back_repeats_nothing(string schedule, bool isBackup)
    {
        Random random = new(Cases.Seed);
        _wall.Offset = TimeSpan.FromDays(4000);
        Resource stored = isBackup
            ? new VolumeBackupSchedule
            {
                Metadata = Metadata,
                Spec = new() { Schedule = schedule, ClaimName = "data" },
            }
            : new CronJob
            {
                Metadata = Metadata,
                Spec = new() { Schedule = schedule },
            };
        for (var jump = 0; jump < Cases.Or(30, 1000); jump++)
        {
            _wall.Offset = TimeSpan.FromSeconds(random.Next(-1, 2) * random.Next(1 << random.Next(28)));
            var before = Run();
            _wall.Offset -= StoredTimes.Tolerance * random.NextDouble();
            var after = Run();
            Assert.True(before.Count > 0 && after.Count > 0, $"seed {Cases.Seed}, jump {jump}");
            Assert.Distinct(before.Concat(after));
        }

        // Without the earlier runs in the state, whose names would hide a repeat.
        List<string> Run()
        {
            List<string> created = [];
            for (var tick = 0; tick < 26; tick++, _wall.True.Advance(TimeSpan.FromSeconds(30)))
            {
                var plan = stored is CronJob cron
                    ? CronJobReconciler.Reconcile(ClusterState.Empty, cron, Now, _ids)
                    : BackupScheduleReconciler.Reconcile(ClusterState.Empty, (VolumeBackupSchedule)stored, Now, _ids);
                stored = After(plan, stored);
                created.AddRange(plan.Operations.OfType<Create>().Select(each => each.Resource.Name));
            }

            return created;
        }
    }

    [Theory]
    [InlineData(30)]
    [InlineData(-30)]
    public void A_jump_neither_uses_up_nor_suspends_the_deadline_and_TTL_of_a_Job(int days)
    {
        var clock = _wall.Boot();
        Job job = new()
        {
            Metadata = Metadata,
            Spec = new()
            {
                Parallelism = 0,
                ActiveDeadlineSeconds = 60,
                TtlSecondsAfterFinished = 60,
            },
            Status = new() { StartTime = Now },
        };
        Assert.InRange(SecondsUntil(_ => job.IsFailed()), 60, 61);
        Assert.InRange(SecondsUntil(plan => plan.Operations.OfType<Delete>().Any()), 60, 61);

        int SecondsUntil(Func<Plan, bool> isDone)
        {
            _wall.Offset += TimeSpan.FromDays(days);
            for (var seconds = 0; ; seconds++, _wall.True.Advance(TimeSpan.FromSeconds(1)))
            {
                var plan = JobReconciler.Reconcile(ClusterState.Empty, job, Now, _ids, clock.Rebase);
                job = After(plan, job);
                if (isDone(plan) || seconds > 100)
                    return seconds;
            }
        }
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(30)]
    public void A_cluster_backup_from_the_future_postpones_neither_the_next_nor_its_verification(int scheduledOnDay)
    {
        var future = Now.AddDays(30);
        BackupSettings settings = new("/b", [], "r", "* * * * *", new Dictionary<string, int>())
        {
            Since = Now.AddDays(scheduledOnDay),
            VerifyDays = 7,
        };
        BackupProgress progress = new("r")
        {
            Started = future,
            Saved = future,
            Verified = future,
        };
        var state = ClusterState
            .Empty.Offline(ClusterState.Empty.Put(BackupSettings.Name, settings), Now)
            .Offline(ClusterState.Empty.Put(BackupProgress.Name, progress), Now);

        state = ClusterBackupTask.Repairs(state, Now).Aggregate(state, (each, repair) => each.Offline(repair, Now));

        (settings, progress) = (BackupSettings.Of(state)!, BackupProgress.Of(state, settings)); // it was stored above
        Assert.True(progress.NextRun(settings) <= Now.AddMinutes(1));
        Assert.True((progress with { Started = Now }).NeedsVerification(settings));
        Assert.Empty(ClusterBackupTask.Repairs(state, Now));
    }

    [Fact]
    public void Conditions_of_nodes_from_the_future_are_repaired()
    {
        Condition ready = new()
        {
            Type = NodeConditions.Ready,
            Status = ConditionStatus.True,
            LastTransitionTime = Now.AddDays(30),
        };
        Node node = new()
        {
            Metadata = Metadata with { Namespace = "" },
            Status = new() { Conditions = [ready] },
        };
        var state = ClusterState.Empty.With(node);

        var repaired = Work.All(state)
            .Where(work => work.Controller == Controller.Taints)
            .Select(work => After(work.Decide(state, Now, _ids, default, default), node));

        Assert.Equal(ready with { LastTransitionTime = Now }, Assert.Single(repaired).Status.Conditions[0]);
    }

    [Fact]
    public async Task A_snapshot_from_the_future_displaces_no_other_and_is_not_the_latest()
    {
        var temp = Directory.CreateTempSubdirectory("retention-");
        try
        {
            ResticRepository repository = new(
                new()
                {
                    Root = temp.FullName,
                    Namespace = "a",
                    Password = "test",
                },
                $"{temp}/scratch",
                _wall
            );
            await File.WriteAllTextAsync($"{temp}/data", "");
            await repository.PrepareAsync(default);
            BackupSnapshot[] snapshots = [On(-1), On(0), On(30)];
            foreach (var snapshot in snapshots)
                await repository.BackUpAsync(temp.FullName, ["data"], snapshot, (_, _) => Task.CompletedTask, default);

            var expired = await repository.ExpiredAsync(On(0), [new("last", 1)], default);

            Assert.Equal(On(-1).UnixSeconds, Assert.Single(expired).UnixSeconds);
            Assert.Equal(On(0).UnixSeconds, (await repository.ListAsync(default))[^1].UnixSeconds);
        }
        finally
        {
            temp.Delete(recursive: true);
        }

        BackupSnapshot On(int day) =>
            new()
            {
                Claim = "data",
                Schedule = "daily",
                UnixSeconds = Now.AddDays(day).ToUnixTimeSeconds(),
            };
    }

    static T After<T>(Plan plan, T stored)
        where T : Resource =>
        plan.Operations.OfType<UpdateStatus>().Select(each => each.Resource).OfType<T>().LastOrDefault(stored);
}
