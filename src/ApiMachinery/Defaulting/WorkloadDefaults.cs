using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;

namespace Orchestrator.ApiMachinery.Defaulting;

/// <summary>Defaults of the kinds that create or scale pods.</summary>
static class WorkloadDefaults
{
    const string RollingUpdate = "RollingUpdate";

    public static Action<TypedObject>? For(string type) =>
        type switch
        {
            "api.apps.v1.DeploymentSpec" => Deployment,
            "api.apps.v1.DaemonSetSpec" => DaemonSet,
            "api.apps.v1.StatefulSetSpec" => StatefulSet,
            "api.apps.v1.ReplicaSetSpec" => spec => spec.Default("replicas", 1),
            "api.core.v1.ReplicationController" => ReplicationController,
            "api.batch.v1.Job" => Job,
            "api.batch.v1.PodFailurePolicyOnPodConditionsPattern" => pattern => pattern.Default("status", "True"),
            "api.batch.v1.CronJobSpec" => spec =>
                spec.Default("concurrencyPolicy", "Allow")
                    .Default("suspend", false)
                    .Default("successfulJobsHistoryLimit", 3)
                    .Default("failedJobsHistoryLimit", 1),
            "api.autoscaling.v1.HorizontalPodAutoscalerSpec" => spec => spec.Default("minReplicas", 1),
            "api.autoscaling.v2.HorizontalPodAutoscalerSpec" => Autoscaler,
            _ => null,
        };

    /// <summary>What an autoscaler without metrics scales on.</summary>
    public static JsonObject CpuUtilizationMetric(long percent = 80) =>
        new()
        {
            ["type"] = "Resource",
            ["resource"] = new JsonObject
            {
                ["name"] = "cpu",
                ["target"] = new JsonObject
                {
                    ["type"] = "Utilization",
                    ["averageUtilization"] = JsonScalars.Integer(percent),
                },
            },
        };

    static void Deployment(TypedObject spec)
    {
        spec.Default("replicas", 1).Default("revisionHistoryLimit", 10).Default("progressDeadlineSeconds", 600);
        var strategy = spec.Ensure("strategy").Default("type", RollingUpdate);
        if (strategy.Text("type") == RollingUpdate)
            strategy.Ensure("rollingUpdate").Default("maxUnavailable", "25%").Default("maxSurge", "25%");
        strategy.Find("rollingUpdate")?.Default("maxUnavailable", 0).Default("maxSurge", 0);
    }

    static void DaemonSet(TypedObject spec)
    {
        var strategy = spec.Default("revisionHistoryLimit", 10).Ensure("updateStrategy").Default("type", RollingUpdate);
        if (strategy.Text("type") == RollingUpdate)
            strategy.Ensure("rollingUpdate").Default("maxUnavailable", 1);
        strategy.Find("rollingUpdate")?.Default("maxUnavailable", 0).Default("maxSurge", 0);
    }

    static void StatefulSet(TypedObject spec)
    {
        spec.Default("replicas", 1).Default("podManagementPolicy", "OrderedReady").Default("revisionHistoryLimit", 10);
        spec.Ensure("persistentVolumeClaimRetentionPolicy")
            .Default("whenDeleted", "Retain")
            .Default("whenScaled", "Retain");
        var strategy = spec.Ensure("updateStrategy");
        if (strategy.IsUnset("type"))
            strategy.Set("type", RollingUpdate).Ensure("rollingUpdate");
        strategy.Find("rollingUpdate")?.Default("partition", 0);
        foreach (var claim in spec.Each("volumeClaimTemplates"))
            claim.Set("kind", "PersistentVolumeClaim").Set("apiVersion", "v1");
    }

    static void ReplicationController(TypedObject controller)
    {
        var spec = controller.Ensure("spec");
        var labels = spec["template"]?["metadata"]?["labels"];
        spec.DefaultTo("selector", labels);
        controller.Ensure("metadata").DefaultTo("labels", labels);
    }

    /// <summary>These do not apply to the template of a CronJob.</summary>
    static void Job(TypedObject job)
    {
        var spec = job.Ensure("spec");
        if (!spec.Has("parallelism"))
            spec.Default("completions", 1).Default("parallelism", 1);
        spec.Default("backoffLimit", spec.Has("backoffLimitPerIndex") ? int.MaxValue : 6)
            .Default("completionMode", "NonIndexed")
            .Default("suspend", false)
            .Default("manualSelector", false)
            .Default("podReplacementPolicy", spec.Has("podFailurePolicy") ? "Failed" : "TerminatingOrFailed");
        job.Ensure("metadata").DefaultTo("labels", spec["template"]?["metadata"]?["labels"]);
    }

    static void Autoscaler(TypedObject spec)
    {
        spec.Default("minReplicas", 1);
        if (spec.IsUnset("metrics"))
            spec.Set("metrics", new JsonArray(CpuUtilizationMetric()));
        if (spec.Find("behavior") is not { } behavior)
            return;
        behavior
            .Ensure("scaleUp")
            .Default("stabilizationWindowSeconds", 0)
            .Default("selectPolicy", "Max")
            .DefaultTo("policies", new JsonArray(ScalingPolicy("Pods", 4), ScalingPolicy("Percent", 100)));
        behavior
            .Ensure("scaleDown")
            .Default("selectPolicy", "Max")
            .DefaultTo("policies", new JsonArray(ScalingPolicy("Percent", 100)));
    }

    static JsonObject ScalingPolicy(string type, int value) =>
        new()
        {
            ["type"] = type,
            ["value"] = JsonScalars.Integer(value),
            ["periodSeconds"] = JsonScalars.Integer(15),
        };
}
