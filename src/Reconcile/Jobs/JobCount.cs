using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Values;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Jobs;

/// <summary>
/// What a job's pods have come to. Each is counted once, and the count stays when the pod is deleted.
/// </summary>
sealed class JobCount
{
    static readonly TimeSpan FirstBackoff = TimeSpan.FromSeconds(10),
        MaxBackoff = TimeSpan.FromMinutes(6);

    readonly Job _job;
    readonly List<DateTimeOffset> _failures = [];
    DateTimeOffset? _lastSuccess;

    public JobCount(Job job, IReadOnlyList<Pod> pods)
    {
        (_job, Succeeded, Failed) = (job, job.Status.Succeeded, job.Status.Failed);
        Completed = JobIndexes.Read(job.Status.CompletedIndexes, job.Spec.Completions ?? 0);
        FailedIndexes = JobIndexes.Read(job.Status.FailedIndexes, job.Spec.Completions ?? 0);
        var before = job.Status.CountedPods.ToHashSet(StringComparer.Ordinal);
        foreach (var pod in pods)
            Add(pod, isNew: !before.Contains(pod.Metadata.Uid ?? ""));
        if (job.Spec.CompletionMode == CompletionMode.Indexed)
            Succeeded = Completed.Count;
        if (job.Spec.BackoffLimitPerIndex is { } limit)
            CountIndexes(pods, limit);
    }

    public int Succeeded { get; private set; }

    public int Failed { get; private set; }

    public SortedSet<int> Completed { get; }

    public SortedSet<int> FailedIndexes { get; }

    /// <summary>The uids of the pods that are counted by now.</summary>
    public HashSet<string> Counted { get; } = new(StringComparer.Ordinal);

    /// <summary>Why a FailJob rule ends the job; null if none does.</summary>
    public string? Fatal { get; private set; }

    /// <summary>With backoffLimitPerIndex: the attempts so far at each index that is not finished.</summary>
    public Dictionary<int, IndexAttempts> Attempts { get; } = [];

    /// <summary>When the back-off for the failures since the last success ends, ignored ones included.</summary>
    public DateTimeOffset? BackoffEnd() =>
        _job.Spec.BackoffLimitPerIndex is null && _failures.FindAll(end => !(end <= _lastSuccess)) is [_, ..] recent
            ? recent.Max() + Backoff.After(recent.Count, FirstBackoff, MaxBackoff)
            : null;

    public bool IsFinished(int index) => Completed.Contains(index) || FailedIndexes.Contains(index);

    public bool Has(Pod pod) => Counted.Contains(pod.Metadata.Uid ?? "");

    void Add(Pod pod, bool isNew)
    {
        if (isNew && !IsDue(pod))
            return;
        Counted.Add(pod.Metadata.Uid ?? "");
        if (pod.Status.Phase == PodPhase.Succeeded)
        {
            if (EndOf(pod) is { } success && !(success < _lastSuccess))
                _lastSuccess = success;
            if (isNew && _job.Spec.CompletionMode == CompletionMode.NonIndexed)
                Succeeded++;
            else if (isNew && JobPods.IndexOf(_job, pod) is { } index && !FailedIndexes.Contains(index))
                Completed.Add(index);
            return;
        }

        if (EndOf(pod) is { } end)
            _failures.Add(end);
        var (action, cause) = FailurePolicy.Match(_job, pod);
        if (action == PodFailureAction.FailJob)
            Fatal ??= cause;
        if (isNew && action != PodFailureAction.Ignore)
            Failed++;
    }

    // A deleted pod counts, unless the job stopped it itself and so removed the finalizer.
    bool IsDue(Pod pod) =>
        pod.IsBeingDeleted()
            ? JobTracking.IsTracked(pod) && !(JobPods.IsTerminating(pod) && JobPods.ReplacesOnlyStopped(_job))
            : pod.IsTerminal();

    void CountIndexes(IReadOnlyList<Pod> pods, int limit)
    {
        foreach (var pod in pods)
        {
            if (JobPods.IndexOf(_job, pod) is not { } index || Completed.Contains(index))
                continue;
            var attempts = IndexAttempts.Before(pod);
            if (Has(pod))
            {
                var action = FailurePolicy.Match(_job, pod).Action;
                attempts = attempts.AfterFailure(isIgnored: action == PodFailureAction.Ignore);
                attempts = attempts with
                {
                    BackoffEnd = EndOf(pod) + Backoff.After(attempts.Total, FirstBackoff, MaxBackoff),
                };
                if (action == PodFailureAction.FailIndex || attempts.Failures > limit)
                    FailedIndexes.Add(index);
            }

            // A retry has the numbers of the pod that it replaces, and takes over from it.
            if (
                !Attempts.TryGetValue(index, out var known)
                || attempts.Total > known.Total
                || (attempts.Total == known.Total && JobPods.IsActive(pod))
            )
                Attempts[index] = attempts;
        }

        foreach (var index in FailedIndexes)
            Attempts.Remove(index);
    }

    // One that its node has rejected or evicted may have no container that has ended.
    static DateTimeOffset? EndOf(Pod pod) =>
        pod.IsTerminal()
            ? pod.Status.InitContainerStatuses.Concat(pod.Status.ContainerStatuses)
                .Max(each => each.State.Terminated?.FinishedAt)
                ?? pod.Status.Conditions.Find(PodConditions.Ready)?.LastTransitionTime
                ?? pod.Metadata.CreationTimestamp
            : pod.Metadata.DeletionTimestamp?.AddSeconds(-(pod.Metadata.DeletionGracePeriodSeconds ?? 0));
}
