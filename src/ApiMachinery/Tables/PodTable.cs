using System.Text.Json.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Tables;
using static Orchestrator.ApiMachinery.Tables.Columns;

namespace Orchestrator.ApiMachinery.Tables;

/// <summary>Upstream's table of pods. They are many and change often, so the cells are read from their records.</summary>
public static class PodTable
{
    const string Gated = "SchedulingGated";

    internal static readonly BuiltInColumn[] All =
    [
        Name,
        FromRecord<Pod>("Ready", (pod, _) => Ready(pod)),
        FromRecord<Pod>("Status", (pod, _) => Status(pod)),
        FromRecord<Pod>("Restarts", (pod, now) => Restarts(pod, now)),
        Age,
        .. Wide(
            FromRecord<Pod>("IP", (pod, _) =>
                pod.Status.PodIp.Or(pod.Status.PodIps is [var first, ..] ? first.Ip : None)
            ),
            FromRecord<Pod>("Node", (pod, _) => pod.Spec.NodeName.Or(None)),
            FromRecord<Pod>("Nominated Node", (pod, _) => pod.Status.NominatedNodeName.Or(None)),
            FromRecord<Pod>("Readiness Gates", (pod, _) =>
                pod.Spec.ReadinessGates is [_, ..] gates
                    ? $"{gates.Count(each => pod.Status.Conditions.IsTrue(each.ConditionType))}/{gates.Count}"
                    : None
            )
        ),
    ];

    /// <summary>Null unless the pod has ended.</summary>
    public static JsonArray? RowConditions(Pod pod) =>
        pod.IsTerminal()
            ? new JsonArray(
                new JsonObject
                {
                    ["type"] = "Completed",
                    ["status"] = "True",
                    ["reason"] = pod.Status.Phase.ToString(),
                    ["message"] =
                        pod.Status.Phase == PodPhase.Failed ? "The pod failed." : "The pod has completed successfully.",
                }
            )
            : null;

    static IReadOnlyList<ContainerStatus> InitStatuses(Pod pod) => pod.Status.InitContainerStatuses;

    static bool IsSidecar(Pod pod, ContainerStatus status) =>
        pod.Spec.InitContainers.Any(each => each.IsSidecar() && each.Name == status.Name);

    /// <summary>How many init containers, from the first, have succeeded or are started sidecars.</summary>
    static int InitDone(Pod pod) =>
        InitStatuses(pod)
            .TakeWhile(each =>
                each.State.Terminated is { ExitCode: 0 } || (each.Started == true && IsSidecar(pod, each))
            )
            .Count();

    static bool IsInitialized(Pod pod) =>
        InitDone(pod) == InitStatuses(pod).Count || pod.Status.Conditions.IsTrue(PodConditions.Initialized);

    static IReadOnlyList<ContainerStatus> MainStatuses(Pod pod) =>
        IsInitialized(pod) ? pod.Status.ContainerStatuses : [];

    static bool IsServing(ContainerStatus status) => status is { Ready: true, State.Running: not null };

    static bool IsGated(Pod pod) =>
        pod.Status.Conditions.Find(PodConditions.PodScheduled) is { } scheduled
            ? scheduled.Reason == Gated
            : pod.Spec.SchedulingGates.Count > 0;

    static string Ready(Pod pod) =>
        $"{InitStatuses(pod).Take(InitDone(pod)).Concat(MainStatuses(pod)).Count(IsServing)}/{pod.Spec.Lasting().Count()}";

    static string Restarts(Pod pod, DateTimeOffset now)
    {
        var counted = InitStatuses(pod)
            .Take(InitDone(pod) + 1)
            .Where(each => !IsInitialized(pod) || IsSidecar(pod, each))
            .Concat(MainStatuses(pod))
            .ToList();
        var count = counted.Sum(each => (long)each.RestartCount);
        return count > 0 && counted.Max(each => each.LastState.Terminated?.FinishedAt) is { } last
            ? $"{count} ({Durations.Text(now - last)} ago)"
            : $"{count}";
    }

    /// <summary>One word: why it waits or how it ended, or else its phase.</summary>
    public static string Status(Pod pod)
    {
        if (pod.IsBeingDeleted() && pod.Status.Reason == "NodeLost")
            return "Unknown";
        if (pod.IsBeingDeleted() && !pod.IsTerminal())
            return "Terminating";
        var containers = MainStatuses(pod);
        return containers.Select(Reason).FirstOrDefault(each => each.Length > 0) switch
        {
            "Completed" when containers.Any(IsServing) => pod.IsReady() ? "Running" : "NotReady",
            { } reason => reason,
            _ when InitDone(pod) < InitStatuses(pod).Count => $"Init:{InitProgress(pod)}",
            _ when IsGated(pod) => Gated,
            _ => pod.Status.Reason.Or(pod.Status.Phase.ToString()),
        };
    }

    static string InitProgress(Pod pod) =>
        Reason(InitStatuses(pod)[InitDone(pod)]) is not ("" or "PodInitializing") and var reason
            ? reason
            : $"{InitDone(pod)}/{pod.Spec.InitContainers.Count}";

    /// <summary>Why a container does not run; empty if it does.</summary>
    static string Reason(ContainerStatus status) =>
        status.State.Terminated is { } ended
            ? ended.Reason.Or(ended.Signal is null or 0 ? $"ExitCode:{ended.ExitCode}" : $"Signal:{ended.Signal}")
            : status.State.Waiting?.Reason ?? "";
}
