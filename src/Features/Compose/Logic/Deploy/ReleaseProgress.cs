using Orchestrator.Compose.Conversion;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Compose.Deploy;

public enum ReleaseStep
{
    Starting,

    /// <summary>The new pods get the requests, and the cluster may still roll back.</summary>
    Serving,

    Complete,
}

/// <summary>How far one workload of a release is.</summary>
/// <param name="Pod">The one whose log tells most.</param>
public sealed record ReleaseProgress(ReleaseStep Step, string Text, Pod? Pod = null)
{
    const int MaxRestarts = 3;

    /// <summary>An application that is still starting refuses connections, or responds with 502 to 504.</summary>
    static readonly TimeSpan BadResponses = TimeSpan.FromSeconds(10);

    /// <summary>For a node to remove a pod, beyond its grace period.</summary>
    static readonly TimeSpan NodeTimeout = TimeSpan.FromMinutes(10);

    static readonly string[] StartingStatuses = ["502", "503", "504"];

    /// <summary>If it stays like this for so long, it has failed; null while it makes progress.</summary>
    public TimeSpan? FailsAfter { get; init; }

    /// <summary>The result of the pod's health check, while that fails.</summary>
    public string? HealthCheck =>
        Pod is { Status.ContainerStatuses: [var container, ..] } ? StartFailures.HealthCheckOf(Pod, container) : null;

    /// <summary>For a pod that replaces one that worked. The cluster's own rule misses those that are ready between crashes.</summary>
    public ReleaseProgress WithoutCrashLoop() =>
        FailsAfter != TimeSpan.Zero
        && Pod is { Status.ContainerStatuses: [{ RestartCount: >= MaxRestarts }, ..] } pod
        && pod.Metadata.Controller()?.Kind != Job.KindName
            ? new(ReleaseStep.Starting, $"keeps crashing{ServiceProgress.ExitOf(pod)}", pod)
            {
                FailsAfter = TimeSpan.Zero,
            }
            : this;

    /// <summary>Whether the cluster has given up a Deployment's newest template.</summary>
    public static bool IsRolledBack(Resource workload) => RollbackOf(workload) is not null;

    /// <param name="sets">The project's ReplicaSets.</param>
    /// <param name="pods">The project's.</param>
    /// <param name="timeout">For a container to pass its startup probe.</param>
    public static ReleaseProgress Of(
        ConvertedService service,
        Resource? workload,
        IEnumerable<ReplicaSet> sets,
        IEnumerable<Pod> pods,
        TimeSpan timeout
    )
    {
        if (workload is Deployment deployment)
            return OfDeployment(service, deployment, sets, pods, timeout);
        var own = pods.Where(pod => pod.Metadata.Controller()?.Uid == workload?.Metadata.Uid).ToList();
        var progress = ServiceProgress.Of(service, workload, own);
        return new(
            progress.ReadyAfter is null ? ReleaseStep.Starting : ReleaseStep.Complete,
            progress.Text,
            own.MinBy(pod => (pod.IsReady(), -pod.Metadata.Revision()))
        )
        {
            FailsAfter = progress.FailsAfter,
        };
    }

    static ReleaseProgress OfDeployment(
        ConvertedService service,
        Deployment deployment,
        IEnumerable<ReplicaSet> sets,
        IEnumerable<Pod> pods,
        TimeSpan timeout
    )
    {
        var newest = sets.FirstOrDefault(set =>
            set.Metadata.Controller()?.Uid == deployment.Metadata.Uid
            && RolloutAnnotations.RevisionOf(set) == RolloutAnnotations.RevisionOf(deployment)
        );
        if (newest is null || !(deployment.Status.ObservedGeneration >= deployment.Metadata.Generation))
            return new(ReleaseStep.Starting, "starting");
        var own = pods.Where(pod => pod.Metadata.Controller()?.Uid == newest.Metadata.Uid)
            .OrderBy(pod => pod.IsReady())
            .ToList();
        if (RollbackOf(deployment) is not null)
            return new(
                ReleaseStep.Starting,
                newest.Metadata.Annotations.GetValueOrDefault(RolloutAnnotations.FailureDetail)
                    ?? (
                        newest.Metadata.Annotations.GetValueOrDefault(RolloutAnnotations.Failed)
                        == DeploymentConditions.PodsCrash
                            ? $"keeps crashing{own.Select(ServiceProgress.ExitOf).FirstOrDefault()}"
                            : $"was not ready within {deployment.Spec.ProgressDeadlineSeconds} s"
                    ),
                own.FirstOrDefault()
            )
            {
                FailsAfter = TimeSpan.Zero,
            };
        if (
            deployment.Status.Conditions.Find(DeploymentConditions.ReplicaFailure) is
            { Status: ConditionStatus.True } denied
        )
            return new(ReleaseStep.Starting, $"has no pod: {denied.Message}") { FailsAfter = TimeSpan.FromSeconds(5) };
        own.RemoveAll(pod => pod.IsBeingDeleted() || pod.IsTerminal());
        var all = own.ConvertAll(pod => OfPod(service, pod, timeout));
        if (
            all.Where(each => each.Step == ReleaseStep.Starting).MinBy(each => each.FailsAfter ?? TimeSpan.MaxValue) is
            { } worst
        )
            return worst;
        var wanted = deployment.Spec.Replicas ?? 1;
        if (all.Count < wanted)
            return AwaitedPredecessor(deployment, pods) is { } old
                ? new(ReleaseStep.Starting, "waits for its old pod to stop")
                {
                    FailsAfter = ContainerControl.StopTimeoutOf(old) + NodeTimeout,
                }
                : new(ReleaseStep.Starting, "starting");
        var status = deployment.Status;
        // A service that has ended with 0, as under Docker, is never available.
        var isComplete =
            status.Replicas == wanted
            && (
                status.Conditions.Find(DeploymentConditions.Progressing)?.Reason == DeploymentConditions.Complete
                || own.TrueForAll(pod => !pod.IsReady())
            );
        var isSwitched =
            isComplete
            || Canary.StepsOf(deployment).Count == 0
            || Canary.StepOf(newest) is not null
            || status.Replicas == wanted;
        return new(
            isComplete ? ReleaseStep.Complete
                : isSwitched ? ReleaseStep.Serving
                : ReleaseStep.Starting,
            all.FirstOrDefault()?.Text ?? "has no pods",
            own.FirstOrDefault()
        );
    }

    static Pod? AwaitedPredecessor(Deployment deployment, IEnumerable<Pod> pods) =>
        deployment.Spec.Strategy.Type == DeploymentStrategyType.Recreate
            ? pods.FirstOrDefault(pod => pod.IsBeingDeleted() && PodWorkloads.Of(pod) == deployment.Key)
            : null;

    static ReleaseProgress OfPod(ConvertedService service, Pod pod, TimeSpan timeout)
    {
        var container = pod.Spec.Containers[0];
        if (
            pod.Status.ContainerStatuses is [{ State.Running: not null, Started: not true } status, ..]
            && container.StartupProbe is { } probe
        )
        {
            var port = probe.HttpGet?.Port ?? probe.TcpSocket?.Port;
            var response = status
                .HandlerFailures.Where(each => !(each.Time < status.State.Running.StartedAt))
                .Select(each => each.Message.Split(HandlerFailure.HttpStatus))
                .FirstOrDefault(parts => parts.Length == 2)
                ?[1];
            return response is null
                ? new(ReleaseStep.Starting, $"does not respond on port {port}", pod) { FailsAfter = timeout }
                : new(ReleaseStep.Starting, $"responds to GET {probe.HttpGet?.Path} with {response}", pod)
                {
                    FailsAfter = StartingStatuses.Contains(response) || timeout < BadResponses ? timeout : BadResponses,
                };
        }

        var progress = ServiceProgress.OfPod(service, pod);
        var hasRun = ServiceProgress.ExitOf(pod).Length > 0;
        var isUp = progress.ReadyAfter is not null && (pod.IsReady() || pod.IsStopped());
        return new(isUp ? ReleaseStep.Serving : ReleaseStep.Starting, progress.Text, pod)
        {
            FailsAfter = progress.FailsAfter
                ?? (!isUp && hasRun && container.StartupProbe is not null ? timeout : null),
        };
    }

    static Condition? RollbackOf(Resource workload) =>
        workload is Deployment deployment
        && deployment.Status.ObservedGeneration >= deployment.Metadata.Generation
        && deployment.Status.Conditions.Find(DeploymentConditions.Progressing)
            is { Status: ConditionStatus.False, Message: { } message } failed
        && message.StartsWith("rolled back", StringComparison.Ordinal)
            ? failed
            : null;
}
