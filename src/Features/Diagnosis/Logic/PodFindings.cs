using Orchestrator.ApiMachinery.Display;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.Pods;

namespace Orchestrator.Diagnosis;

/// <summary>Why a pod is not scheduled, does not start, crashes or is not ready.</summary>
static class PodFindings
{
    const int EarlierSecondsOnTimeout = 30;

    public static Finding? Of(Diagnoser diagnoser, Pod pod)
    {
        if (pod.Status.Phase == PodPhase.Succeeded || pod.IsStoppedOnPurpose())
            return null;
        if (pod.Status.Phase == PodPhase.Failed && !pod.IsBeingDeleted()) // SIGTERM fails many a healthy pod
            return Failed(pod);
        if (pod.Spec.NodeName is not { } name)
            return Unscheduled(diagnoser, pod);
        if (diagnoser.View.Find(new(Node.KindName, "", name)) is Node node && !node.IsReady())
            return new(pod.Key, $"its node {name} is not ready")
            {
                Details = Lines(
                    pod.IsBeingDeleted()
                        ? "the pod is deleted, and may run until the node returns"
                        : pod.Status.Conditions.Find(PodConditions.Ready)?.Message
                ),
                Causes = OnLostNode(diagnoser, pod, node),
            };
        if (pod.Metadata.DeletionTimestamp is { } deadline)
            return new(pod.Key, "terminating")
            {
                InProgress = deadline > diagnoser.Now || diagnoser.IsRecent(deadline),
                Details = [.. pod.Metadata.Finalizers.Select(each => $"waits for the finalizer {each}")],
            };
        var findings = pod
            .Status.InitContainerStatuses.Concat(pod.Status.ContainerStatuses)
            .Select(container => OfContainer(diagnoser, pod, container))
            .OfType<Finding>();
        var finding = findings.OrderBy(each => each.InProgress).FirstOrDefault()
            ?? (pod.IsReady() ? null : NotReady(diagnoser, pod));
        return
            finding is { InProgress: false, Causes: [] }
            && diagnoser.Machines.Of(
                name,
                Checks.Disk,
                Checks.Runtime,
                Checks.PodNetwork,
                Checks.PodDns,
                Checks.Services
            )
                is { } broken
            ? finding with
            {
                Causes = [broken],
            }
            : finding;
    }

    /// <summary>A reboot, a power loss and a fence count as restarts too, but are not the container's fault.</summary>
    public static bool IsCrash(TerminatedState? end) =>
        end is { Reason: not ("NodeShutdown" or "ContainerStatusUnknown" or "Fenced") };

    /// <summary>A claim that is tied to the node leads to it too, and knows the remedy.</summary>
    static IReadOnlyList<Finding> OnLostNode(Diagnoser diagnoser, Pod pod, Node node) =>
        diagnoser
            .Causes(pod.Claims().Select(diagnoser.View.Find))
            .Where(claim => claim.Causes.Any(cause => cause.Subject == node.Key))
            .ToList()
            is [_, ..] claims
            ? claims
            : diagnoser.Causes([node]);

    static Finding Unscheduled(Diagnoser diagnoser, Pod pod)
    {
        var reason = pod.Status.Conditions.Find(PodConditions.PodScheduled)?.Message;
        var claims = pod.Claims().ToList();
        var dependencies = Dependencies
            .Read(pod.Metadata.Annotations, static _ => { }) // the API has rejected invalid ones
            .Select(each => new ResourceKey(each.Kind, pod.Namespace, each.Name));
        var isGated = pod.Spec.SchedulingGates.Count > 0;
        reason ??= isGated ? $"gated by {string.Join(", ", pod.Spec.SchedulingGates.Select(gate => gate.Name))}" : null;
        return new(pod.Key, reason is null ? "not scheduled yet" : $"not scheduled: {reason}")
        {
            InProgress = (reason is null || isGated) && diagnoser.IsRecent(pod.Metadata.CreationTimestamp),
            Causes =
            [
                .. claims.Where(diagnoser.View.IsMissing).Select(key => new Finding(key, "does not exist")),
                .. diagnoser.Causes(claims.Concat(isGated ? dependencies : []).Select(diagnoser.View.Find)),
            ],
        };
    }

    static Finding Failed(Pod pod)
    {
        var container = pod
            .Status.AllContainers()
            .FirstOrDefault(each => each.State.Terminated?.ExitCode is not (0 or null));
        if (pod.Status.Reason is not null || container?.State.Terminated is not { } end)
            return new(pod.Key, $"failed: {pod.Status.Reason ?? "no reason was reported"}")
            {
                Details = Lines(pod.Status.Message),
            };
        return Exited(pod, container, end, $"container {container.Name} failed") with
        {
            Log = new(container.Name, false),
        };
    }

    static Finding? OfContainer(Diagnoser diagnoser, Pod pod, ContainerStatus container)
    {
        var (name, waiting) = (container.Name, container.State.Waiting);
        var last = container.State.Terminated ?? container.LastState.Terminated;
        var isInit = pod.Spec.InitContainers.Any(each => each.Name == name && !each.IsSidecar());
        if (isInit && container.State.Terminated is { ExitCode: 0 })
            return null;
        switch (waiting?.Reason)
        {
            case "ErrImagePull" or "ImagePullBackOff" or "ErrImageNeverPull" or "InvalidImageName":
                return new(pod.Key, $"container {name} cannot pull the image {container.Image}")
                {
                    Details = Lines(waiting.Message),
                    Advice =
                        "check the image name, its tag and the pod's imagePullSecrets; `orch image ls` lists the cluster's images",
                };
            case not (null or "CrashLoopBackOff" or "ContainerCreating" or "PodInitializing"):
                return new(pod.Key, $"container {name} cannot start: {waiting.Message ?? waiting.Reason}")
                {
                    Quote = waiting is { Reason: "PostStartHookError" or "RunContainerError", Message: { } output }
                        ? $": {output}"
                        : null,
                    Advice = StartFailures.HintFor(waiting.Message),
                };
        }

        // Between two crashes a container may be running, and even ready.
        var restartsOften = container.RestartCount > 1 && IsCrash(last) && diagnoser.IsRecent(last?.FinishedAt);
        var hasExited =
            container.State.Terminated is { } end
            && (end.ExitCode != 0 || pod.Spec.RestartPolicy == RestartPolicy.Always);
        if (last is null || !(waiting?.Reason == "CrashLoopBackOff" || hasExited || restartsOften))
            return null;
        var finding = Exited(
            pod,
            container,
            last,
            $"container {name} {(pod.IsStopped() ? "has exited and is not restarted" : "keeps crashing")}"
        );
        return finding with
        {
            Details = [$"restarts: {container.RestartCount}", .. finding.Details],
            Log = new(name, Previous: container.State.Running is not null),
        };
    }

    static Finding Exited(Pod pod, ContainerStatus container, TerminatedState end, string what)
    {
        var limits = pod.Spec.AllContainers().FirstOrDefault(each => each.Name == container.Name)?.Resources.Limits;
        var limit = limits?.TryGetValue(ResourceNames.Memory, out var bytes) == true ? $" at its limit of {bytes}" : "";
        var (how, advice) = end switch
        {
            { Reason: "OOMKilled" } => ($"out of memory{limit} (OOMKilled)", "raise resources.limits.memory"),
            { Reason: "StartError" } => (
                "its process cannot be started",
                StartFailures.HintFor(end.Message) ?? "check the container's command and image"
            ),
            { ExitCode: 0 } => ("exit code 0", "the process must stay in the foreground; use a Job for work that ends"),
            _ => ($"exit code {end.ExitCode}", null),
        };
        return new(pod.Key, $"{what}: {how}") { Details = Lines(end.Message), Advice = advice };
    }

    static Finding NotReady(Diagnoser diagnoser, Pod pod)
    {
        var since = pod.Status.StartTime ?? pod.Metadata.CreationTimestamp;
        var statuses = pod.Status.InitContainerStatuses.Concat(pod.Status.ContainerStatuses).ToList();
        if (statuses.Find(each => each is { Ready: false, State.Running: not null }) is { } running)
            return Running(diagnoser, pod, running);
        if (pod.Status.Conditions.IsTrue(PodConditions.ContainersReady) && pod.Spec.ReadinessGates.Count > 0)
        {
            var gates = pod.Spec.ReadinessGates.Select(gate => gate.ConditionType);
            var closed = string.Join(", ", gates.Where(type => !pod.Status.Conditions.IsTrue(type)));
            return new(pod.Key, $"waits for the readiness gates {closed}") { InProgress = diagnoser.IsRecent(since) };
        }

        var hooked = pod
            .Spec.AllContainers()
            .Where(each => each.Lifecycle?.PostStart is not null)
            .Select(each => each.Name);
        if (
            statuses.Find(each =>
                each is { ContainerId: not null, State.Waiting: { Message: null } } && hooked.Contains(each.Name)
            ) is
            { } held
        )
            return new(pod.Key, $"container {held.Name} waits for its postStart hook")
            {
                InProgress = diagnoser.IsRecent(since),
            };

        var message = statuses
            .Select(each => each.State.Waiting?.Message)
            .FirstOrDefault(each => each is { Length: > 0 });
        return new(pod.Key, message is null ? "starting" : $"starting: {message}")
        {
            InProgress = diagnoser.IsRecent(since),
            Causes = diagnoser.Causes(pod.Claims().Select(diagnoser.View.Find)),
        };
    }

    static Finding Running(Diagnoser diagnoser, Pod pod, ContainerStatus status)
    {
        var container = pod.Spec.AllContainers().FirstOrDefault(each => each.Name == status.Name);
        var (kind, probe) =
            status.Started == false && container?.StartupProbe is { } startup
                ? ("startup", startup)
                : ("readiness", container?.ReadinessProbe);
        var summary = probe is null
            ? $"container {status.Name} has not finished starting"
            : $"container {status.Name} fails its {kind} probe: {ContainerText.Action(probe)}";
        // A startup probe states how long the start may take.
        var allowed =
            (probe?.InitialDelaySeconds ?? 0L)
            + (kind == "startup" ? (long)(probe?.FailureThreshold ?? 3) * (probe?.PeriodSeconds ?? 10) : 0);
        var failure = diagnoser.View.LastWarning(pod, "Unhealthy");
        // A slow start fails its probes. One whose command is killed each time more likely needs a longer timeout.
        var timesOut =
            kind == "readiness"
            && probe?.Exec is not null
            && failure?.Contains("timed out after", StringComparison.Ordinal) == true;
        return new(pod.Key, summary)
        {
            Advice = timesOut ? "raise the probe's timeoutSeconds, or make its command faster" : null,
            Quote = probe is { Exec: not null } or { HttpGet: not null } ? $": {ContainerText.Action(probe)}" : null,
            InProgress =
                !pod.HasBeenReady()
                && diagnoser.IsRecent(
                    status.State.Running?.StartedAt,
                    int.CreateSaturating(allowed - (timesOut ? EarlierSecondsOnTimeout : 0))
                ),
            Details = Lines(failure ?? StartFailures.HealthCheckOf(pod, status)),
            Log = new(status.Name, Previous: false),
        };
    }

    static string[] Lines(string? text) => text is { Length: > 0 } ? text.TrimEnd('\n').Split('\n') : [];
}
