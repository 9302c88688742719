using System.Globalization;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Jobs;

/// <summary>Makes a job at each time of a schedule; of times that were missed, for the last one only. Source: Kubernetes, "CronJob", and pkg/controller/cronjob.</summary>
public static class CronJobReconciler
{
    const int DefaultSuccessfulLimit = 3;
    const int DefaultFailedLimit = 1;

    /// <summary>Leaves a busy controller some seconds of the shortest period to create a Job.</summary>
    const double MinShareOfPeriod = 0.9;

    public static Plan Reconcile(ClusterState state, CronJob cron, DateTimeOffset now, Ids ids)
    {
        var since = cron.Status.LastScheduleTime ?? cron.Metadata.CreationTimestamp;
        if (StoredTimes.IsFuture(since, now))
        {
            var repaired = cron.Status with { LastScheduleTime = StoredTimes.Repair(since, now), LastSuccessfulTime = StoredTimes.Repair(cron.Status.LastSuccessfulTime, now) };
            return new Plan([new UpdateStatus(cron with { Status = repaired })], $"its last run was dated in the future, at {since:u}", now);
        }

        var jobs = state.ControlledBy<Job>(Job.KindName, cron).ToList();
        var running = jobs.Where(job => !job.IsFinished()).ToList();
        var operations = new List<Operation>();
        var because = new List<string>();
        var status = cron.Status;

        foreach (var job in Forgotten(jobs.Where(job => job.IsComplete()), cron.Spec.SuccessfulJobsHistoryLimit ?? DefaultSuccessfulLimit)
            .Concat(Forgotten(jobs.Where(job => job.IsFailed()), cron.Spec.FailedJobsHistoryLimit ?? DefaultFailedLimit)))
            operations.Add(new Delete(job.Key, job.Metadata.Uid));

        var times = new CronTimes(cron);
        var isStopped = cron.Spec.Suspend || cron.Metadata.DeletionTimestamp is not null || state.IsCopy();
        if (!isStopped && times.LastDue(now) is { } due)
        {
            var late = cron.Spec.StartingDeadlineSeconds is { } deadline && due.AddSeconds(deadline) < now;
            var name = NameOf(cron, due);
            if (late) because.Add($"missed {due:HH:mm:ss}, more than {cron.Spec.StartingDeadlineSeconds} s ago");
            else if (cron.Spec.ConcurrencyPolicy == ConcurrencyPolicy.Forbid && running.Count > 0) because.Add($"{running[0].Name} is still running, and concurrencyPolicy is Forbid");
            else if (jobs.Exists(job => job.Name == name)) status = status with { LastScheduleTime = due };
            else Start(due, name);
        }

        status = status with
        {
            Active = [.. running.Select(job => new ObjectReference { ApiVersion = job.ApiVersion, Kind = job.Kind, Namespace = job.Namespace, Name = job.Name, Uid = job.Metadata.Uid })],
            LastSuccessfulTime = jobs.Select(job => job.IsComplete() ? job.Status.CompletionTime : null).Where(time => !StoredTimes.IsFuture(time, now))
                .Append(StoredTimes.Repair(status.LastSuccessfulTime, now)).Max(),
        };
        if (!ModelJson.Same(status, cron.Status)) operations.Add(new UpdateStatus(cron with { Status = status }));
        var next = isStopped ? null : times.NextAfter(now);
        return operations.Count == 0 && next is null ? Plan.Nothing : new Plan(operations, string.Join("; ", because), next);

        void Start(DateTimeOffset time, string name)
        {
            if (cron.Spec.ConcurrencyPolicy == ConcurrencyPolicy.Replace)
            {
                foreach (var job in running) operations.Add(new Delete(job.Key, job.Metadata.Uid));
                running.Clear();
            }

            var made = New(cron, name, time, ids, FailedRun(cron, jobs, now));
            operations.Add(new Create(made));
            running.Add(made);
            status = status with { LastScheduleTime = time };
            because.Add($"creates {name} for {time:yyyy-MM-dd HH:mm:ss} UTC");
        }
    }

    // The same time always has the same name, so that no time ever has two jobs.
    static string NameOf(CronJob cron, DateTimeOffset time) => string.Create(CultureInfo.InvariantCulture, $"{cron.Name}-{time.ToUnixTimeSeconds() / 60}");

    /// <summary>The time of the last run, if it ends without success. Its Job may be deleted, so the next one records that.</summary>
    static DateTimeOffset? FailedRun(CronJob cron, List<Job> jobs, DateTimeOffset now)
    {
        if (cron.Status.LastScheduleTime is not { } last || cron.Status.LastSuccessfulTime >= last) return null;
        if (jobs.Count == 0 && cron.Metadata.CreationTimestamp > last) return null; // a repaired time, not a run
        if (jobs.Find(job => job.Name == NameOf(cron, last)) is not { } previous || previous.IsFailed()) return last;

        // After a suspension or a change of the schedule, a run is replaced before it has had its period.
        var hadItsPeriod = now - previous.Metadata.CreationTimestamp >= (now - last) * MinShareOfPeriod
            && previous.Metadata.Annotations.GetValueOrDefault(CronJob.ScheduleAnnotation) == cron.Spec.Schedule;
        return cron.Spec.ConcurrencyPolicy == ConcurrencyPolicy.Replace && !previous.IsFinished() && hadItsPeriod ? last : null;
    }

    static Dictionary<string, string> AnnotationsOf(CronJob cron, DateTimeOffset time, DateTimeOffset? failedRun)
    {
        var annotations = new Dictionary<string, string>(cron.Spec.JobTemplate.Metadata.Annotations)
        {
            [CronJob.ScheduledAnnotation] = Text(time),
            [CronJob.ScheduleAnnotation] = cron.Spec.Schedule,
        };
        if (failedRun is { } failed) annotations[CronJob.FailedRunAnnotation] = Text(failed);
        return annotations;

        static string Text(DateTimeOffset time) => time.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
    }

    static Job New(CronJob cron, string name, DateTimeOffset time, Ids ids, DateTimeOffset? failedRun) => new()
    {
        Metadata = cron.Spec.JobTemplate.Metadata with
        {
            Name = name,
            Namespace = cron.Namespace,
            Uid = ids.Uid(),
            Annotations = AnnotationsOf(cron, time, failedRun),
            OwnerReferences = [Owners.ReferenceTo(cron)],
            Behavior = cron.Metadata.Behavior,
            ManagedFields = [],
        },
        Spec = cron.Spec.JobTemplate.Spec,
    };

    static IEnumerable<Job> Forgotten(IEnumerable<Job> finished, int kept) =>
        finished.OrderByDescending(job => job.Status.StartTime).ThenByDescending(job => job.Name, StringComparer.Ordinal).Skip(kept);
}
