using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.Reconcile.Events;

/// <summary>The kubelet's Events for one container, from two of its statuses. Agents may skip states in between.</summary>
sealed class ContainerEvents(Pod pod, string list, ContainerStatus? before, ContainerStatus now)
{
    /// <summary>How an agent's message begins when a probe has had the container stopped.</summary>
    static readonly string[] FatalProbes = ["liveness probe failed: ", "startup probe failed: "];

    /// <param name="state">The state at the change or later.</param>
    public static IEnumerable<Occurrence> Of(Pod before, Pod pod, ClusterState state)
    {
        var containers = Pair("initContainers", before.Status.InitContainerStatuses, pod.Status.InitContainerStatuses)
            .Concat(Pair("containers", before.Status.ContainerStatuses, pod.Status.ContainerStatuses))
            .Concat(
                Pair(
                    "ephemeralContainers",
                    before.Status.EphemeralContainerStatuses,
                    pod.Status.EphemeralContainerStatuses
                )
            );
        return containers.SelectMany(each =>
            each.Pull(before, state)
                .Concat(each.Run())
                .Concat(each.Handlers())
                .Concat(each.Wait())
                .Concat(each.Serve(before))
                .DistinctBy(found => (found.Reason, found.Message))
        );

        IEnumerable<ContainerEvents> Pair(
            string list,
            IReadOnlyList<ContainerStatus> was,
            IReadOnlyList<ContainerStatus> statuses
        ) =>
            statuses.Select(each => new ContainerEvents(
                pod,
                list,
                was.FirstOrDefault(old => old.Name == each.Name),
                each
            ));
    }

    IEnumerable<Occurrence> Pull(Pod earlier, ClusterState state)
    {
        // Status does not show a pull. A container that still lacks its image in the later state is waiting for one.
        if (
            LacksImage(pod, now)
            && !LacksImage(earlier, before)
            && state.Find(pod.Key) is Pod later
            && later.Metadata.Uid == pod.Metadata.Uid
        )
        {
            var statuses = later.Status.InitContainerStatuses.Concat(later.Status.ContainerStatuses);
            if (statuses.Any(each => each.Name == now.Name && each.ImageId is null) && IsNext())
                yield return Normal("Pulling", $"Pulling image \"{now.Image}\"");
        }

        if (now.ImageId is not null && before?.ImageId is null)
            yield return Normal("Pulled", $"Container image \"{now.Image}\" is on the node");
    }

    static bool LacksImage(Pod pod, ContainerStatus? status) =>
        pod.Status.StartTime is not null
        && status is { ImageId: null, State.Waiting: { } waiting }
        && (waiting.Message is null || PodEvent.Pulling.Reports(waiting.Message))
        && waiting.Reason
            == (
                pod.Spec.InitContainers.Any(each => each.Name == status.Name) ? "PodInitializing" : "ContainerCreating"
            );

    // Init containers take turns, and those behind the first wait for it and not for an image.
    bool IsNext() =>
        pod.Status.InitContainerStatuses.FirstOrDefault(each => each.ImageId is null) is not { } first
        || first.Name == now.Name;

    IEnumerable<Occurrence> Run()
    {
        var known = EndOf(before);
        if (EndOf(now) is { } end && (known is null || end.FinishedAt != known.FinishedAt))
        {
            if (end.Reason == "OOMKilled")
                yield return Warning("OOMKilled", $"Container {now.Name} was killed for lack of memory");
            if (end.Reason == "StartError")
                yield return Warning("Failed", $"Error: {end.Message}");
            if (end.Message is { } why && FatalProbes.Any(each => why.StartsWith(each, StringComparison.Ordinal)))
            {
                var failure = char.ToUpperInvariant(why[0]) + why[1..];
                if (before?.HandlerFailures.Any(each => each.Message == failure && each.Time >= end.StartedAt) != true)
                    yield return Warning("Unhealthy", failure);
                var probe = why[..why.IndexOf(' ', StringComparison.Ordinal)];
                yield return Normal(
                    "Killing",
                    pod.Spec.RestartPolicy == RestartPolicy.Never && list == "containers"
                        ? $"Stopping container {now.Name}"
                        : $"Container {now.Name} failed {probe} probe, will be restarted"
                );
            }
        }

        if (now.ContainerId is not null && now.ContainerId != before?.ContainerId)
            yield return Normal("Created", $"Created container: {now.Name}");
        if (HasStarted(now) && !(HasStarted(before) && before!.RestartCount == now.RestartCount)) // one that has started is there
            yield return Normal("Started", $"Started container {now.Name}");
    }

    IEnumerable<Occurrence> Handlers()
    {
        foreach (var failure in now.HandlerFailures.ExceptBy(before?.HandlerFailures.Select(KeyOf) ?? [], KeyOf))
        {
            var isHook = failure.Handler is HandlerFailure.PostStart or HandlerFailure.PreStop;
            yield return Warning(isHook ? $"Failed{failure.Handler}" : "Unhealthy", failure.Message);
            if (failure.Handler == HandlerFailure.PostStart)
                yield return Normal("Killing", "FailedPostStartHook");
        }

        static (string, DateTimeOffset?) KeyOf(HandlerFailure failure) => (failure.Handler, failure.Time);
    }

    static TerminatedState? EndOf(ContainerStatus? status) => status?.State.Terminated ?? status?.LastState.Terminated;

    // In back-off, the last state is that of the present instance.
    static bool HasStarted(ContainerStatus? status) =>
        status?.State.Running is not null
        || status?.State.Terminated?.StartedAt is not null
        || status
            is {
                State.Waiting.Reason: "CrashLoopBackOff" or "PostStartHookError",
                LastState.Terminated.StartedAt: not null
            };

    IEnumerable<Occurrence> Wait()
    {
        if (now.State.Waiting is not { } waiting)
            yield break;
        if (
            before?.State.Waiting is { } was
            && (was.Reason, was.Message, before.RestartCount) == (waiting.Reason, waiting.Message, now.RestartCount)
        )
            yield break;
        switch (waiting.Reason)
        {
            case "CrashLoopBackOff":
                yield return Warning("BackOff", $"Back-off restarting failed container {now.Name}");
                break;
            case "ErrImagePull":
                yield return PullFailed();
                break;
            case "ImagePullBackOff"
                when waiting.Message?.Contains(PodEvent.Pulling.Retrying, StringComparison.Ordinal) != true:
                if (before?.State.Waiting?.Reason != "ErrImagePull")
                    yield return PullFailed();
                yield return Normal("BackOff", $"Back-off pulling image \"{now.Image}\"");
                break;
            case "ErrImageNeverPull":
                yield return Warning("ErrImageNeverPull", waiting.Message ?? waiting.Reason);
                yield return Warning("Failed", "Error: ErrImageNeverPull");
                break;
            case "InvalidImageName":
                yield return Warning("InspectFailed", waiting.Message ?? waiting.Reason);
                break;
            case "CreateContainerError" or "CreateContainerConfigError" or "RunContainerError":
                yield return Warning("Failed", $"Error: {waiting.Message}");
                break;
        }

        Occurrence PullFailed() => Warning("Failed", $"Failed to pull image \"{now.Image}\": {waiting.Message}");
    }

    IEnumerable<Occurrence> Serve(Pod earlier)
    {
        if (ReadinessFailure(pod) is { } failure && failure != ReadinessFailure(earlier))
            yield return Warning("Unhealthy", $"Readiness probe failed: {failure}");
        if (now.State.Running is not null && IsStopping(pod) && !IsStopping(earlier))
            yield return Normal("Killing", $"Stopping container {now.Name}");
    }

    static bool IsStopping(Pod pod) => pod.IsBeingDeleted() || pod.IsTerminal();

    /// <summary>Agents append the failure of each container's probe to the message of ContainersReady.</summary>
    string? ReadinessFailure(Pod of)
    {
        var start = $"{now.Name} failed: ";
        var parts = of.Status.Conditions.Find(PodConditions.ContainersReady)?.Message?.Split("; readiness probe of ");
        return parts?.Skip(1).FirstOrDefault(each => each.StartsWith(start, StringComparison.Ordinal))?[start.Length..];
    }

    Occurrence Normal(string reason, string message) =>
        Located(Occurrence.Normal(pod, NodeEvents.Kubelet, reason, message));

    Occurrence Warning(string reason, string message) =>
        Located(Occurrence.Warning(pod, NodeEvents.Kubelet, reason, message));

    Occurrence Located(Occurrence occurrence) => occurrence with { FieldPath = $"spec.{list}{{{now.Name}}}" };
}
