using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Schema;
using Orchestrator.Model.Values;

namespace Orchestrator.Model.Workloads;

/// <summary>Runs pods until enough of them have ended well. Source: Kubernetes batch/v1 Job.</summary>
public sealed record Job() : Resource<JobSpec, JobStatus>("batch/v1", KindName)
{
    public const string KindName = "Job";

    /// <summary>On a pod: the job it belongs to.</summary>
    public const string NameLabel = "batch.kubernetes.io/job-name";

    /// <summary>On a pod: the uid of the job it belongs to, which no other job's selector chooses.</summary>
    public const string UidLabel = "batch.kubernetes.io/controller-uid";

    /// <summary>The same as <see cref="NameLabel"/>, as it was called first: many selectors still say it.</summary>
    public const string OldNameLabel = "job-name";

    /// <summary>Likewise the same as <see cref="UidLabel"/>.</summary>
    public const string OldUidLabel = "controller-uid";

    /// <summary>On a pod of an Indexed job, as an annotation and a label: its index.</summary>
    public const string IndexKey = "batch.kubernetes.io/job-completion-index";

    /// <summary>The variable in which each container of an Indexed job finds its index.</summary>
    public const string IndexVariable = "JOB_COMPLETION_INDEX";

    /// <summary>On a pod, with backoffLimitPerIndex: how often its index has failed before it.</summary>
    public const string IndexFailuresAnnotation = "batch.kubernetes.io/job-index-failure-count";

    /// <summary>Likewise for the failures that the podFailurePolicy ignores.</summary>
    public const string IgnoredIndexFailuresAnnotation = "batch.kubernetes.io/job-index-ignored-failure-count";

    /// <summary>Keeps a deleted pod until its job has counted it.</summary>
    public const string TrackingFinalizer = "batch.kubernetes.io/job-tracking";

    /// <summary>The value of managedBy that means the cluster's own controller.</summary>
    public const string BuiltInController = "kubernetes.io/job-controller";

    public bool IsManagedExternally() => Spec.ManagedBy is not (null or "" or BuiltInController);

    /// <summary>The user's with manualSelector; otherwise one that no other job's pods match.</summary>
    public LabelSelector PodSelector() => Spec is { ManualSelector: true, Selector: { } manual }
        ? manual
        : new() { MatchLabels = new Dictionary<string, string> { [UidLabel] = Metadata.Uid ?? "" } };

    public bool IsComplete() => Status.Conditions.IsTrue(JobConditions.Complete);

    public bool IsFailed() => Status.Conditions.IsTrue(JobConditions.Failed);

    public bool IsFinished() => IsComplete() || IsFailed();

    /// <summary>When it completed or failed; null before. As in Kubernetes, a failed job has no completionTime.</summary>
    public DateTimeOffset? FinishTime() => Status.CompletionTime ?? (IsFailed() ? Status.Conditions.Find(JobConditions.Failed)?.LastTransitionTime : null);
}

public static class JobConditions
{
    public const string Complete = "Complete";
    public const string Failed = "Failed";
    public const string Suspended = "Suspended";

    /// <summary>Upstream sets these before Complete and Failed.</summary>
    public const string SuccessCriteriaMet = "SuccessCriteriaMet";
    public const string FailureTarget = "FailureTarget";
}

public sealed record JobSpec : Extensible
{
    /// <summary>Pods at a time.</summary>
    [Default("1")]
    public int? Parallelism { get; init; }

    /// <summary>Pods that must end well; null is done when one has, and all others have ended.</summary>
    public int? Completions
    {
        get => field ?? (CompletionMode == CompletionMode.Indexed && Parallelism is null or 1 ? 1 : null);
        init;
    }

    [Immutable]
    [Default("\"NonIndexed\"")]
    public CompletionMode CompletionMode { get; init; }

    /// <summary>Failed pods after which the job has failed.</summary>
    [Default("6", Unless = "backoffLimitPerIndex")]
    public int? BackoffLimit { get; init; }

    /// <summary>Retries of each index. One that has used them up fails, and the others go on.</summary>
    [Added]
    public int? BackoffLimitPerIndex { get; init; }

    /// <summary>With more failed indexes than this, the job fails at once.</summary>
    [Added]
    public int? MaxFailedIndexes { get; init; }

    /// <summary>When an Indexed job has succeeded before all its indexes have.</summary>
    [Added]
    public SuccessPolicy? SuccessPolicy { get; init; }

    /// <summary>Null is Failed with a podFailurePolicy, and otherwise TerminatingOrFailed.</summary>
    [Added]
    public PodReplacementPolicy? PodReplacementPolicy { get; init; }

    /// <summary>The controller that runs the job and writes its status; null for the built-in one.</summary>
    [Added]
    public string? ManagedBy { get; init; }

    /// <summary>True if <see cref="Selector"/> and the pods' labels are the user's, and not generated.</summary>
    [Added]
    public bool ManualSelector { get; init; }

    [Added]
    public LabelSelector? Selector { get; init; }

    /// <summary>Seconds after its start when the job has failed, whatever its pods do.</summary>
    public long? ActiveDeadlineSeconds { get; init; }

    /// <summary>Seconds after its end when the job is removed; null keeps it.</summary>
    public int? TtlSecondsAfterFinished { get; init; }

    /// <summary>True stops the job's pods, until it is false again.</summary>
    public bool Suspend { get; init; }

    /// <summary>What a pod's failure means; the first rule that fits decides.</summary>
    [Immutable]
    public PodFailurePolicy? PodFailurePolicy { get; init; }

    public PodTemplate Template { get; init => field = value ?? new(); } = new();
}

public enum CompletionMode
{
    NonIndexed,

    /// <summary>Each of the completions has an index, from 0, that its pod knows.</summary>
    Indexed,
}

public enum PodReplacementPolicy
{
    /// <summary>A deleted pod is replaced while it still terminates.</summary>
    TerminatingOrFailed,

    /// <summary>Only once it has stopped.</summary>
    Failed,
}

/// <summary>Any one rule is enough.</summary>
public sealed record SuccessPolicy : Extensible
{
    public IReadOnlyList<SuccessRule> Rules { get; init => field = value ?? []; } = [];
}

public sealed record SuccessRule : Extensible
{
    /// <summary>The indexes that count, such as <c>0-2,5</c>; null for all.</summary>
    public string? SucceededIndexes { get; init; }

    /// <summary>How many of them must succeed; null for all.</summary>
    public int? SucceededCount { get; init; }
}

public sealed record PodFailurePolicy : Extensible
{
    public IReadOnlyList<PodFailureRule> Rules { get; init => field = value ?? []; } = [];
}

/// <summary>Exactly one of the two is asked about.</summary>
public sealed record PodFailureRule : Extensible
{
    public required PodFailureAction Action { get; init; }

    public ExitCodeRequirement? OnExitCodes { get; init; }

    public IReadOnlyList<PodConditionRequirement> OnPodConditions { get; init => field = value ?? []; } = [];
}

public enum PodFailureAction
{
    /// <summary>The whole job fails at once.</summary>
    FailJob,

    /// <summary>It is not counted, and the pod made anew.</summary>
    Ignore,

    /// <summary>It is counted as ever.</summary>
    Count,

    /// <summary>The pod's index fails without a retry.</summary>
    FailIndex,
}

public sealed record ExitCodeRequirement : Extensible
{
    /// <summary>Null for any container.</summary>
    public string? ContainerName { get; init; }

    public required ExitCodeOperator Operator { get; init; }

    public IReadOnlyList<int> Values { get; init => field = value ?? []; } = [];
}

public enum ExitCodeOperator
{
    In,
    NotIn,
}

public sealed record PodConditionRequirement : Extensible
{
    public required string Type { get; init; }

    [Default("\"True\"")]
    public ConditionStatus Status { get; init; }
}

public sealed record JobStatus : Extensible
{
    /// <summary>Pods that are waiting or running.</summary>
    public int Active { get; init; }

    public int Ready { get; init; }

    public int Succeeded { get; init; }

    public int Failed { get; init; }

    /// <summary>The indexes whose pods have ended well, such as <c>0-2,5</c>.</summary>
    public string? CompletedIndexes { get; init; }

    /// <summary>The indexes that have used up their retries. Null without backoffLimitPerIndex.</summary>
    public string? FailedIndexes { get; init; }

    /// <summary>Deleted pods that have not stopped yet.</summary>
    public int? Terminating { get; init; }

    public DateTimeOffset? StartTime { get; init; }

    public DateTimeOffset? CompletionTime { get; init; }

    /// <summary>The uids of pods whose end is counted already, and that are kept to be looked at. Not upstream's: it has finalizers to the same end.</summary>
    public IReadOnlyList<string> CountedPods { get; init => field = value ?? []; } = [];

    public IReadOnlyList<Condition> Conditions { get; init => field = value ?? []; } = [];
}
