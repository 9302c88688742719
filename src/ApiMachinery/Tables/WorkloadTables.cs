using Orchestrator.Model.Tables;
using static Orchestrator.ApiMachinery.Tables.Columns;

namespace Orchestrator.ApiMachinery.Tables;

/// <summary>Upstream's tables of workloads, and of what scales and protects them.</summary>
static class WorkloadTables
{
    static readonly BuiltInColumn Ready = new("Ready", row =>
        $"{row.Number("status.readyReplicas")}/{row.Number("spec.replicas")}"
    );

    static readonly BuiltInColumn[] Replicas =
    [
        Number("Desired", "spec.replicas"),
        Number("Current", "status.replicas"),
        Number("Ready", "status.readyReplicas"),
    ];

    public static BuiltInColumn[]? Of(string kind) =>
        kind switch
        {
            "Pod" => PodTable.All,
            "PodTemplate" => [Name, .. Containers("template"), Labels("Pod Labels", "template.metadata.labels")],
            "ReplicationController" =>
            [
                Name,
                .. Replicas,
                Age,
                .. Wide([.. Containers("spec.template"), Labels("Selector", "spec.selector")]),
            ],
            "ReplicaSet" => [Name, .. Replicas, Age, .. Template("spec")],
            "Deployment" =>
            [
                Name,
                Ready,
                Number("Up-to-date", "status.updatedReplicas", "string"),
                Number("Available", "status.availableReplicas", "string"),
                Age,
                .. Template("spec"),
            ],
            "StatefulSet" => [Name, Ready, Age, .. Wide(Containers("spec.template"))],
            "DaemonSet" =>
            [
                Name,
                Number("Desired", "status.desiredNumberScheduled"),
                Number("Current", "status.currentNumberScheduled"),
                Number("Ready", "status.numberReady"),
                Number("Up-to-date", "status.updatedNumberScheduled"),
                Number("Available", "status.numberAvailable"),
                Labels("Node Selector", "spec.template.spec.nodeSelector"),
                Age,
                .. Template("spec"),
            ],
            "ControllerRevision" =>
            [
                Name,
                new("Controller", row => Controller(row)),
                Number("Revision", "revision", "string"),
                Age,
            ],
            "Job" =>
            [
                Name,
                new("Status", row => JobStatus(row)),
                new("Completions", row => Completions(row)),
                new("Duration", row => Duration(row)),
                Age,
                .. Template("spec"),
            ],
            "CronJob" => CronJob(),
            "HorizontalPodAutoscaler" => Autoscaler(),
            "PodDisruptionBudget" =>
            [
                Name,
                Text("Min Available", "spec.minAvailable", "N/A"),
                Text("Max Unavailable", "spec.maxUnavailable", "N/A"),
                Number("Allowed Disruptions", "status.disruptionsAllowed"),
                Age,
            ],
            _ => null,
        };

    static BuiltInColumn[] CronJob() =>
        [
            Name,
            Text("Schedule", "spec.schedule"),
            Text("Timezone", "spec.timeZone", None),
            new("Suspend", row => row.IsTrue("spec.suspend") ? "True" : "False", "boolean"),
            Count("Active", "status.active"),
            new("Last Schedule", row => row.Has("status.lastScheduleTime") ? row.Age("status.lastScheduleTime") : None),
            Age,
            .. Template("spec.jobTemplate.spec"),
        ];

    static BuiltInColumn[] Autoscaler() =>
        [
            Name,
            new("Reference", row => $"{row["spec.scaleTargetRef.kind"]}/{row["spec.scaleTargetRef.name"]}"),
            new("Targets", row =>
                row.Items("spec.metrics")
                    .Select((metric, i) => Target(metric, row.Items("status.currentMetrics").ElementAtOrDefault(i)))
                    .Abridged(2, ", ")
                    .Or(None)
            ),
            Text("MinPods", "spec.minReplicas", Unset),
            Number("MaxPods", "spec.maxReplicas", "string"),
            Number("Replicas", "status.currentReplicas", "string"),
            Age,
        ];

    static BuiltInColumn[] Containers(string template) =>
        [
            new("Containers", row => row.At(template).Each("spec.containers", "name").Joined()),
            new("Images", row => row.At(template).Each("spec.containers", "image").Joined()),
        ];

    static IEnumerable<BuiltInColumn> Template(string spec) =>
        Wide([.. Containers($"{spec}.template"), Selector("Selector", $"{spec}.selector")]);

    static string Controller(TableSource row)
    {
        var owner = row.Items("metadata.ownerReferences").Find(each => each.IsTrue("controller"));
        var group = owner["apiVersion"].Split('/') is [var named, _] ? named : "";
        return owner.Json is null ? None : $"{Qualified(owner["kind"], group).ToLowerInvariant()}/{owner["name"]}";
    }

    static string JobStatus(TableSource job) =>
        Array.Find(["Complete", "Failed"], job.Holds)
        ?? (job.Has("metadata.deletionTimestamp") ? "Terminating" : null)
        ?? Array.Find(["Suspended", "FailureTarget", "SuccessCriteriaMet"], job.Holds)
        ?? "Running";

    static string Completions(TableSource job) =>
        $"{job.Number("status.succeeded")}/"
        + job["spec.completions"].Or(job.Number("spec.parallelism") > 1 ? $"1 of {job["spec.parallelism"]}" : "1");

    static string Duration(TableSource job) =>
        job.Time("status.startTime") is { } start
            ? Durations.Text((job.Time("status.completionTime") ?? job.Now) - start)
            : "";

    static string Target(TableSource metric, TableSource status)
    {
        var source = System.Text.Json.JsonNamingPolicy.CamelCase.ConvertName(metric["type"]);
        var (target, current) = (metric.At($"{source}.target"), status.At($"{source}.current"));
        return (source, IsAverage: target.Has("averageValue")) switch
        {
            ("pods", _) => Ratio("averageValue"),
            ("object" or "external", true) => $"{Ratio("averageValue")} (avg)",
            ("object" or "external", false) => Ratio("value"),
            (_, true) => $"{metric.At(source)["name"]}: {Ratio("averageValue")}",
            (_, false) => $"{metric.At(source)["name"]}: {Ratio("averageUtilization", "%")}",
        };

        string Ratio(string field, string unit = "") =>
            $"{(current.Has(field) ? current[field] + unit : Unknown)}/{target[field]}{unit}";
    }
}
