using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Jobs;

/// <summary>
/// Runs a job's pods until enough of them have succeeded, or the job has failed. Source: Kubernetes, "Jobs", and
/// pkg/controller/job.
/// </summary>
public static class JobReconciler
{
    /// <summary>Pods created or updated in one step, so that one command stays small.</summary>
    const int BatchSize = 250;

    /// <summary>
    /// Ended pods that a job keeps while it runs. Its status names each, and is written whenever one ends.
    /// </summary>
    const int KeptPods = 1000;

    public static Plan Reconcile(ClusterState state, Job job, DateTimeOffset now, Ids ids, TimeRebase? rebase = null)
    {
        if (!job.IsManagedExternally() && RepairTimes(job.Status, now) is { } repaired)
            return new([new UpdateStatus(job with { Status = repaired })], "its status was dated in the future", now);
        var pods = job.IsManagedExternally() ? [] : state.ControlledBy<Pod>(Pod.KindName, job).ToList();
        if (job.IsFinished())
            return Finished(state, job, pods, now, rebase);
        return job.IsManagedExternally() ? Plan.Nothing : new Step(state, job, pods, now, ids, rebase).Decide();
    }

    /// <summary>Null if no time is in the future, where it would suspend the deadline, the TTL and history limits.</summary>
    static JobStatus? RepairTimes(JobStatus status, DateTimeOffset now) =>
        status
            .Conditions.Select(each => each.LastTransitionTime)
            .Concat([status.StartTime, status.CompletionTime])
            .Any(time => StoredTimes.IsFuture(time, now))
            ? status with
            {
                StartTime = StoredTimes.Repair(status.StartTime, now),
                CompletionTime = StoredTimes.Repair(status.CompletionTime, now),
                Conditions =
                [
                    .. status.Conditions.Select(each =>
                        each with
                        {
                            LastTransitionTime = StoredTimes.Repair(each.LastTransitionTime, now),
                        }
                    ),
                ],
            }
            : null;

    /// <summary>A finished job keeps its ended pods, to be looked at, until it is itself removed.</summary>
    static Plan Finished(ClusterState state, Job job, List<Pod> pods, DateTimeOffset now, TimeRebase? rebase)
    {
        List<Operation> operations = [.. Untrack(pods).Operations];
        operations.AddRange(pods.Where(JobPods.IsActive).Select(pod => new Delete(pod.Key, pod.Metadata.Uid)));
        if (job.Spec.TtlSecondsAfterFinished is not { } ttl || job.FinishTime() is not { } ended)
            return operations.Count == 0 ? Plan.Nothing : new Plan(operations, "its pods are no longer needed");
        var expiry = rebase.Apply(ended).AddSeconds(ttl);
        return expiry > now
            ? new Plan(operations, "", expiry)
            : new Plan(
                [.. operations, .. RecordSuccess(state, job), new Delete(job.Key, job.Metadata.Uid)],
                $"finished {ttl} s ago"
            );
    }

    // With a short TTL its CronJob may not have seen it complete, and the run would count as failed.
    static IEnumerable<Operation> RecordSuccess(ClusterState state, Job job)
    {
        if (
            job.IsComplete()
            && job.Metadata.Controller() is { Kind: CronJob.KindName } owner
            && state.Find<CronJob>(CronJob.KindName, job.Namespace, owner.Name) is { } cron
            && cron.Metadata.Uid == owner.Uid
            && job.Status.CompletionTime > (cron.Status.LastSuccessfulTime ?? DateTimeOffset.MinValue)
        )
            yield return new UpdateStatus(
                cron with
                {
                    Status = cron.Status with { LastSuccessfulTime = job.Status.CompletionTime },
                }
            );
    }

    static Plan Untrack(IEnumerable<Pod> pods) =>
        PlanBatch.Combine(
            pods.Where(JobTracking.IsTracked).Select(pod => new Plan([new Update(JobTracking.Untracked(pod))])),
            DateTimeOffset.MinValue
        );

    sealed class Step(ClusterState state, Job job, List<Pod> pods, DateTimeOffset now, Ids ids, TimeRebase? rebase)
    {
        readonly JobCount _count = new(job, pods);
        readonly List<Pod> _active = pods.FindAll(JobPods.IsActive);
        readonly List<Pod> _terminating = pods.FindAll(JobPods.IsTerminating);
        readonly List<Pod> _stopped = [],
            _created = [];
        readonly PendingPods _pending = new(state, job, job.Spec.Template);
        readonly List<string> _because = [];
        readonly List<DateTimeOffset?> _checks = [];
        IReadOnlyList<Condition> _conditions = job.Status.Conditions;

        public Plan Decide()
        {
            DateTimeOffset? start = job.Spec.Suspend ? null : job.Status.StartTime ?? now;
            DateTimeOffset? deadline =
                job.Spec.ActiveDeadlineSeconds is { } seconds && start is { } started
                    ? rebase.Apply(started).AddSeconds(Math.Min(seconds, int.MaxValue))
                    : null;
            var ending = JobEnding.Of(job, _active, _count, deadline <= now);
            if (ending is not null || job.Spec.Suspend)
                Stop(_active);
            else
                Scale(deadline);

            // An ending does not wait for the outcome of pods that are still terminating.
            var abandoned = ending is null
                ? []
                : _terminating.FindAll(pod => JobTracking.IsTracked(pod) && !_count.Has(pod));
            var failed = _count.Failed;
            if (ending is { IsSuccess: false })
                failed += _stopped.Count + abandoned.Count;
            if (ending is not null)
                End(ending);
            else if (job.Spec.Suspend != _conditions.IsTrue(JobConditions.Suspended))
                Set(
                    JobConditions.Suspended,
                    job.Spec.Suspend,
                    job.Spec.Suspend ? "JobSuspended" : "JobResumed",
                    job.Spec.Suspend ? "the job is suspended" : "the job is resumed"
                );

            var expired = Expired();
            var status = Observed(expired) with { Failed = failed, StartTime = start };
            List<Operation> operations =
            [
                .. _stopped
                    .Concat(abandoned)
                    .Where(JobTracking.IsTracked)
                    .Select(pod => new Update(JobTracking.Untracked(pod))),
                .. Untrack(pods.Where(pod => IsAccounted(pod, ending))).Operations,
                .. _stopped.Select(pod => new Delete(pod.Key, pod.Metadata.Uid)),
                .. _created.Select(pod => new Create(pod)),
                .. ModelJson.Same(status, job.Status)
                    ? []
                    : (Operation[])[new UpdateStatus(job with { Status = status })],
                .. expired.Select(pod => new Delete(pod.Key, pod.Metadata.Uid)),
            ];
            var next = _checks.Where(time => time > now).Min();
            return operations.Count == 0 && next is null
                ? Plan.Nothing
                : new(operations, string.Join("; ", _because), next);
        }

        // Each tracked pod is written whole. Their changes wake the job for the rest.
        void Stop(IEnumerable<Pod> surplus) => _stopped.AddRange(surplus.Take(BatchSize));

        void Scale(DateTimeOffset? deadline)
        {
            _checks.Add(deadline);
            var left =
                job.Spec.Completions is { } completions ? Math.Max(0, completions - _count.Succeeded)
                : _count.Succeeded > 0 ? _active.Count
                : int.MaxValue;
            var wanted = Math.Min(job.Spec.Parallelism ?? 1, left);
            var ranked = _active
                .OrderBy(pod => pod.IsReady())
                .ThenByDescending(pod => pod.Metadata.CreationTimestamp)
                .ThenBy(pod => pod.Name, StringComparer.Ordinal)
                .ToList();
            var redundant = Redundant(ranked);
            Stop(redundant.Concat(ranked.Where(pod => !redundant.Contains(pod)).SkipLast(wanted)));
            if (_stopped.Count > 0 || job.Metadata.DeletionTimestamp is not null)
                return;

            var occupying = JobPods.ReplacesOnlyStopped(job) ? [.. _active, .. _terminating] : _active;
            var backoffEnd = _count.BackoffEnd();
            _checks.Add(backoffEnd);
            _pending.Add(_active);
            if (_pending.Reserve(wanted - occupying.Count) is > 0 and var missing && !IsBackingOff(backoffEnd))
                Create(occupying, Math.Min(BatchSize, missing));
        }

        /// <summary>
        /// In an Indexed job: pods without an index, of a finished one, or beside a better pod of theirs.
        /// </summary>
        HashSet<Pod> Redundant(List<Pod> worstFirst) =>
            new(
                from same in job.Spec.CompletionMode == CompletionMode.Indexed
                    ? worstFirst.GroupBy(pod => JobPods.IndexOf(job, pod))
                    : []
                from pod in same.SkipLast(same.Key is { } index && !_count.IsFinished(index) ? 1 : 0)
                select pod,
                ReferenceEqualityComparer.Instance
            );

        void Create(List<Pod> occupying, int missing)
        {
            if (NewPods.Refusal(job.Spec.Template, Limits.Of(state, job.Namespace)) is { } refusal)
            {
                _because.Add(refusal);
                return;
            }

            var indexes =
                job.Spec.CompletionMode == CompletionMode.Indexed
                    ? PendingIndexes(occupying).Take(missing)
                    : Enumerable.Repeat<int?>(null, missing);
            _created.AddRange(indexes.Select(index => JobPods.New(state, job, index, _count, ids)));
            if (_created.Count > 0)
                _because.Add(
                    $"{_count.Succeeded} of {job.Spec.Completions ?? 1} done, "
                        + $"{_count.Failed} failed: creates {_created.Count}"
                );
        }

        IEnumerable<int?> PendingIndexes(List<Pod> occupying)
        {
            var taken = occupying.Select(pod => JobPods.IndexOf(job, pod)).ToHashSet();
            for (var index = 0; index < job.Spec.Completions; index++)
            {
                if (taken.Contains(index) || _count.IsFinished(index))
                    continue;
                if (_count.Attempts.GetValueOrDefault(index)?.BackoffEnd is { } end && IsBackingOff(end))
                    _checks.Add(end);
                else
                    yield return index;
            }
        }

        // No back-off is longer than the tolerance, so a later end comes from a node's wrong clock.
        bool IsBackingOff(DateTimeOffset? end) => end > now && !StoredTimes.IsFuture(end, now + StoredTimes.Tolerance);

        void End(JobEnding ending)
        {
            Set(ending.InterimCondition, true, ending.Reason, ending.Message);
            if (_active.Count > 0 || _terminating.Exists(pod => !JobPods.IsLost(state, pod)))
                return;
            Set(ending.FinalCondition, true, ending.Reason, ending.Message);
            _because.Add($"{ending.FinalCondition}: {ending.Message}");
        }

        void Set(string type, bool holds, string reason, string message) =>
            _conditions = _conditions.With(
                new Condition
                {
                    Type = type,
                    Status = holds ? ConditionStatus.True : ConditionStatus.False,
                    Reason = reason,
                    Message = message,
                    LastTransitionTime = now,
                    OtherFields =
                        _conditions.Find(type) is { } before && _conditions.IsTrue(type) == holds
                            ? before.OtherFields
                            : JsonFields.Build(json => json.WriteString("lastProbeTime", JsonFields.Timestamp(now))),
                }
            );

        /// <summary>
        /// Whether nothing more is to be learned from a pod. The last of an index is kept for its annotations.
        /// </summary>
        bool IsAccounted(Pod pod, JobEnding? ending) =>
            (_count.Has(pod) || (pod.IsBeingDeleted() && !JobPods.IsTerminating(pod)))
            && (
                ending is not null
                || JobPods.IndexOf(job, pod) is not { } index
                || !ReferenceEquals(_count.Attempts.GetValueOrDefault(index)?.Last, pod)
            );

        /// <summary>The ended pods that are older than those that are kept.</summary>
        List<Pod> Expired() =>
            [
                .. pods.Where(pod => pod.IsTerminal() && !pod.AwaitsFinalizers() && !JobTracking.IsTracked(pod))
                    .OrderByDescending(pod => pod.Metadata.CreationTimestamp)
                    .ThenBy(pod => pod.Name, StringComparer.Ordinal)
                    .Skip(KeptPods)
                    .Take(BatchSize),
            ];

        JobStatus Observed(List<Pod> expired)
        {
            var counted = pods.Where(_count.Has).Select(pod => pod.Metadata.Uid ?? "");
            var isFinished = _conditions.IsTrue(JobConditions.Complete) || _conditions.IsTrue(JobConditions.Failed);
            return job.Status with
            {
                Active = _active.Count + _created.Count - _stopped.Count,
                Ready = _active.Count(pod => pod.IsReady()) - _stopped.Count(pod => pod.IsReady()),
                Terminating = isFinished ? 0 : _terminating.Count + _stopped.Count,
                Succeeded = _count.Succeeded,
                CompletedIndexes = JobIndexes.Write(_count.Completed),
                FailedIndexes = job.Spec.BackoffLimitPerIndex is null ? null : JobIndexes.Write(_count.FailedIndexes),
                CountedPods = [.. counted.Except(expired.Select(pod => pod.Metadata.Uid ?? ""))],
                CompletionTime = _conditions.IsTrue(JobConditions.Complete) ? now : null,
                Conditions = _conditions.WithCreateFailure(_pending.Refusal, now),
            };
        }
    }
}
