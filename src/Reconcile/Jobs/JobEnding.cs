using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Jobs;

/// <summary>Why a job has failed or succeeded.</summary>
sealed record JobEnding(bool IsSuccess, string Reason, string Message)
{
    const int DefaultBackoffLimit = 6;

    /// <summary>The condition that is set at once.</summary>
    public string InterimCondition => IsSuccess ? JobConditions.SuccessCriteriaMet : JobConditions.FailureTarget;

    /// <summary>The condition that is set when the pods have stopped.</summary>
    public string FinalCondition => IsSuccess ? JobConditions.Complete : JobConditions.Failed;

    /// <summary>
    /// Null while it goes on. An ending that was recorded stands; otherwise failure comes before success.
    /// </summary>
    public static JobEnding? Of(Job job, IReadOnlyList<Pod> active, JobCount count, bool isPastDeadline) =>
        Recorded(job, JobConditions.SuccessCriteriaMet)
        ?? Recorded(job, JobConditions.FailureTarget)
        ?? Failure(job, active, count, isPastDeadline)
        ?? Success(job, active, count);

    static JobEnding? Recorded(Job job, string type) =>
        job.Status.Conditions.Find(type) is { Status: ConditionStatus.True } condition
            ? new(type == JobConditions.SuccessCriteriaMet, condition.Reason ?? type, condition.Message ?? "")
            : null;

    static JobEnding? Failure(Job job, IReadOnlyList<Pod> active, JobCount count, bool isPastDeadline)
    {
        var spec = job.Spec;
        var limit = spec.BackoffLimit ?? (spec.BackoffLimitPerIndex is null ? DefaultBackoffLimit : int.MaxValue);
        var restarts = active.Sum(pod =>
            pod.Status.InitContainerStatuses.Concat(pod.Status.ContainerStatuses).Sum(each => (long)each.RestartCount)
        );
        var failedIndexes = spec.BackoffLimitPerIndex is null ? 0 : count.FailedIndexes.Count;
        if (count.Fatal is { } fatal)
            return new(false, "PodFailurePolicy", fatal);
        if (count.Failed > limit)
            return new(false, "BackoffLimitExceeded", $"{count.Failed} pods have failed, and the limit is {limit}");
        if (spec.Template.Spec.RestartPolicy == RestartPolicy.OnFailure && restarts > 0 && restarts >= limit)
            return new(
                false,
                "BackoffLimitExceeded",
                $"containers were restarted {restarts} times, and the limit is {limit}"
            );
        if (isPastDeadline)
            return new(false, "DeadlineExceeded", $"the job ran longer than {spec.ActiveDeadlineSeconds} s");
        if (failedIndexes > spec.MaxFailedIndexes)
            return new(
                false,
                "MaxFailedIndexesExceeded",
                $"{failedIndexes} indexes have failed, and the limit is {spec.MaxFailedIndexes}"
            );
        return failedIndexes > 0 && failedIndexes + count.Succeeded >= spec.Completions
            ? new(false, "FailedIndexes", $"{failedIndexes} of {spec.Completions} indexes have failed")
            : null;
    }

    static JobEnding? Success(Job job, IReadOnlyList<Pod> active, JobCount count)
    {
        foreach (var (index, rule) in (job.Spec.SuccessPolicy?.Rules ?? []).Index())
        {
            if (IsMet(rule, count.Completed, job.Spec.Completions ?? 0))
                return new(true, "SuccessPolicy", $"Matched rules at index {index}");
        }

        var isComplete = job.Spec.Completions is { } wanted
            ? count.Succeeded >= wanted
            : count.Succeeded > 0 && active.Count == 0;
        return isComplete ? new(true, "CompletionsReached", $"{count.Succeeded} pods have succeeded") : null;
    }

    static bool IsMet(SuccessRule rule, SortedSet<int> completed, int completions)
    {
        if (completed.Count == 0)
            return false;
        if (rule.SucceededIndexes is null)
            return completed.Count >= rule.SucceededCount;
        var required = JobIndexes.Read(rule.SucceededIndexes, completions);
        return required.Count > 0 && required.Count(completed.Contains) >= (rule.SucceededCount ?? required.Count);
    }
}
