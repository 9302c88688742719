using Orchestrator.Compose.Conversion;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Compose;

/// <summary>How far a service is after <c>up</c>.</summary>
/// <param name="IsStarted">All its pods are of the new revision and have run.</param>
/// <param name="IsReady">They are healthy, or have completed.</param>
public sealed record ServiceProgress(string Text, bool IsStarted = false, bool IsReady = false)
{
    static readonly string[] StartErrors =
    [
        "ErrImagePull",
        "ImagePullBackOff",
        "ErrImageNeverPull",
        "InvalidImageName",
        "CreateContainerConfigError",
        "CreateContainerError",
        "RunContainerError",
    ];

    /// <summary>Services often exit a few times until their database accepts connections.</summary>
    const int MaxRestarts = 4;

    /// <summary>If it stays like this for so long, it has failed; null while it makes progress.</summary>
    public TimeSpan? FailsAfter { get; init; }

    /// <param name="pods">Those of the workload's service, without the ones that it replaces.</param>
    public static ServiceProgress Of(ConvertedService service, Resource? workload, IEnumerable<Pod> pods)
    {
        if (workload is null)
            return new("was deleted") { FailsAfter = TimeSpan.Zero };
        var own = pods.Where(pod =>
                !pod.IsBeingDeleted()
                && (workload is Job ? pod.Metadata.Controller()?.Uid == workload.Metadata.Uid : !pod.IsTerminal())
            )
            .ToList();
        if (workload is Job job && job.IsFinished())
            return job.IsComplete()
                ? new("completed", true, true)
                : new($"failed{own.Select(ExitOf).LastOrDefault(each => each.Length > 0)}")
                {
                    FailsAfter = TimeSpan.Zero,
                };
        var (wanted, isCurrent, conditions) = workload switch
        {
            Deployment { Spec.Replicas: var count, Status: var status } => (
                count ?? 1,
                status.ObservedGeneration >= workload.Metadata.Generation
                    && status.UpdatedReplicas == count
                    && status.Replicas == count,
                status.Conditions
            ),
            DaemonSet { Status: var status } => (
                status.DesiredNumberScheduled,
                status.ObservedGeneration >= workload.Metadata.Generation
                    && status.UpdatedNumberScheduled == status.DesiredNumberScheduled,
                status.Conditions
            ),
            _ => (1, true, []),
        };
        var isObserved =
            workload is Deployment deployment && deployment.Status.ObservedGeneration >= workload.Metadata.Generation;
        if (
            isObserved
            && (
                conditions.Find(DeploymentConditions.Progressing) is { Status: ConditionStatus.False }
                    ? DeploymentConditions.Progressing
                : conditions.IsTrue(DeploymentConditions.ReplicaFailure) ? DeploymentConditions.ReplicaFailure
                : null
            )
                is { } type
        )
            return new($"failed: {conditions.Find(type)?.Message}") { FailsAfter = TimeSpan.Zero };
        var all = own.ConvertAll(pod => OfPod(service, pod));
        var isWhole = isCurrent && all.Count >= wanted;
        var worst = all.OrderBy(each => each.FailsAfter ?? TimeSpan.MaxValue).FirstOrDefault(each => !each.IsReady)
            ?? (isWhole ? all.FirstOrDefault() ?? new("has no replicas", true, true) : new("starting"));
        return worst with { IsStarted = isWhole && all.TrueForAll(each => each.IsStarted) };
    }

    static ServiceProgress OfPod(ConvertedService service, Pod pod)
    {
        if (pod.Status.Conditions.Find(PodConditions.PodScheduled) is { Status: ConditionStatus.False } pending)
            return pending.Reason == "SchedulingGated"
                ? new(pending.Message ?? "waits")
                : new($"fits no node: {pending.Message}") { FailsAfter = TimeSpan.FromSeconds(30) };
        if (pod.Status.ContainerStatuses is not [var container, ..])
            return new("starting");
        var hasRun = container.State.Waiting is null || container.LastState.Terminated is not null;
        if (container.State.Waiting is { } waiting && StartErrors.Contains(waiting.Reason))
            return new($"can't start: {waiting.Message ?? waiting.Reason}") { FailsAfter = TimeSpan.FromSeconds(5) };
        if (pod.Status.Phase == PodPhase.Succeeded || (container.Ready && !service.MustComplete))
            return new(
                pod.IsTerminal() ? "completed"
                    : service.UnhealthyAfter is null ? "running"
                    : "healthy",
                true,
                true
            );
        if (container.State.Running is null && hasRun)
        {
            var hint = ExitOf(pod).EndsWith(" 0", StringComparison.Ordinal)
                ? "; it is restarted unless it has restart: \"no\""
                : "";
            return new($"exited{ExitOf(pod)}{hint}", true)
            {
                FailsAfter = container.RestartCount >= MaxRestarts ? TimeSpan.Zero : null,
            };
        }

        if (!hasRun)
            return new(container.State.Waiting?.Message is [_, ..] message ? $"starting: {message}" : "starting");
        return service.UnhealthyAfter is { } patience && !service.MustComplete
            ? new("running, not healthy", true) { FailsAfter = patience }
            : new("running", true);
    }

    static string ExitOf(Pod pod) =>
        pod.Status.ContainerStatuses.Select(each => each.State.Terminated ?? each.LastState.Terminated).FirstOrDefault()
            is { } end
            ? $"{(end.Reason is null or "Error" or "Completed" ? "" : $" ({end.Reason}{(end.Message is null ? "" : $": {end.Message}")})")} with code {end.ExitCode}"
            : "";
}
