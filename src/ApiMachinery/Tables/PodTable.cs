using System.Text.Json.Nodes;
using Orchestrator.Model.Tables;
using static Orchestrator.ApiMachinery.Tables.Columns;

namespace Orchestrator.ApiMachinery.Tables;

/// <summary>Upstream's table of pods.</summary>
public static class PodTable
{
    internal static readonly BuiltInColumn[] All =
    [
        Name,
        new("Ready", pod => Ready(pod)),
        new("Status", pod => Status(pod)),
        new("Restarts", pod => Restarts(pod)),
        Age,
        .. Wide(
            Text("IP", "status.podIP", None),
            Text("Node", "spec.nodeName", None),
            Text("Nominated Node", "status.nominatedNodeName", None),
            new("Readiness Gates", pod =>
                pod.Items("spec.readinessGates") is [_, ..] gates
                    ? $"{gates.Count(each => pod.Holds(each["conditionType"]))}/{gates.Count}"
                    : None
            )
        ),
    ];

    /// <summary>Null unless the pod has ended.</summary>
    public static JsonArray? RowConditions(TableSource pod) =>
        HasEnded(pod)
            ? new JsonArray(
                new JsonObject
                {
                    ["type"] = "Completed",
                    ["status"] = "True",
                    ["reason"] = pod["status.phase"],
                    ["message"] =
                        pod["status.phase"] == "Failed" ? "The pod failed." : "The pod has completed successfully.",
                }
            )
            : null;

    static bool HasEnded(TableSource pod) => pod["status.phase"] is "Succeeded" or "Failed";

    static List<TableSource> InitStatuses(TableSource pod) => pod.Items("status.initContainerStatuses");

    static HashSet<string> Sidecars(TableSource pod) =>
        pod.Items("spec.initContainers")
            .Where(each => each["restartPolicy"] == "Always")
            .Select(each => each["name"])
            .ToHashSet();

    /// <summary>How many init containers, from the first, have succeeded or are started sidecars.</summary>
    static int InitDone(TableSource pod)
    {
        var sidecars = Sidecars(pod);
        return InitStatuses(pod)
            .TakeWhile(each =>
                each["state.terminated.exitCode"] == "0" || (each.IsTrue("started") && sidecars.Contains(each["name"]))
            )
            .Count();
    }

    static bool IsInitialized(TableSource pod) => InitDone(pod) == InitStatuses(pod).Count || pod.Holds("Initialized");

    static List<TableSource> MainStatuses(TableSource pod) =>
        IsInitialized(pod) ? pod.Items("status.containerStatuses") : [];

    static bool IsServing(TableSource status) => status.IsTrue("ready") && status.Has("state.running");

    static string Ready(TableSource pod) =>
        $"{InitStatuses(pod).Take(InitDone(pod)).Concat(MainStatuses(pod)).Count(IsServing)}/{pod.Items("spec.containers").Count + Sidecars(pod).Count}";

    static string Restarts(TableSource pod)
    {
        var (sidecars, isInitialized) = (Sidecars(pod), IsInitialized(pod));
        var counted = InitStatuses(pod)
            .Take(InitDone(pod) + 1)
            .Where(each => !isInitialized || sidecars.Contains(each["name"]))
            .Concat(MainStatuses(pod))
            .ToList();
        var count = counted.Sum(each => each.Number("restartCount"));
        return count > 0 && counted.Max(each => each.Time("lastState.terminated.finishedAt")) is { } last
            ? $"{count} ({Durations.Text(pod.Now - last)} ago)"
            : $"{count}";
    }

    static string Status(TableSource pod)
    {
        if (pod.Has("metadata.deletionTimestamp") && pod["status.reason"] == "NodeLost")
            return "Unknown";
        if (pod.Has("metadata.deletionTimestamp") && !HasEnded(pod))
            return "Terminating";
        var containers = MainStatuses(pod);
        return containers.Select(Reason).FirstOrDefault(each => each.Length > 0) switch
        {
            "Completed" when containers.Exists(IsServing) => pod.Holds("Ready") ? "Running" : "NotReady",
            { } reason => reason,
            _ when InitDone(pod) < InitStatuses(pod).Count => $"Init:{InitProgress(pod)}",
            _ when pod.Condition("PodScheduled")["reason"] == "SchedulingGated" => "SchedulingGated",
            _ => pod["status.reason"].Or(pod["status.phase"]),
        };
    }

    static string InitProgress(TableSource pod) =>
        Reason(InitStatuses(pod)[InitDone(pod)]) is not ("" or "PodInitializing") and var reason
            ? reason
            : $"{InitDone(pod)}/{pod.Items("spec.initContainers").Count}";

    /// <summary>Why a container does not run; empty if it does.</summary>
    static string Reason(TableSource status) =>
        status.At("state.terminated") is { Json: not null } ended
            ? ended["reason"].Or(ended.Has("signal") ? $"Signal:{ended["signal"]}" : $"ExitCode:{ended["exitCode"]}")
            : status["state.waiting.reason"];
}
