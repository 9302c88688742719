using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.Model.Autoscaling;
using Orchestrator.Model.Workloads;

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
            "api.apps.v1.ReplicaSetSpec" => spec => spec.DefaultsOf<ReplicaSetSpec>(),
            "api.core.v1.ReplicationController" => ReplicationController,
            "api.batch.v1.Job" => Job,
            "api.batch.v1.PodFailurePolicyOnPodConditionsPattern" => pattern =>
                pattern.DefaultsOf<PodConditionRequirement>(),
            "api.batch.v1.CronJobSpec" => spec => spec.DefaultsOf<CronJobSpec>().Default("suspend", false),
            "api.autoscaling.v1.HorizontalPodAutoscalerSpec" => spec => spec.DefaultsOf<HorizontalPodAutoscalerSpec>(),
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
        spec.DefaultsOf<DeploymentSpec>();
        var strategy = spec.Ensure("strategy").DefaultsOf<DeploymentStrategy>();
        if (strategy.Text("type") == RollingUpdate)
            strategy.Ensure("rollingUpdate").DefaultsOf<RollingUpdate>();
        strategy.Find("rollingUpdate")?.Default("maxUnavailable", 0).Default("maxSurge", 0);
    }

    static void DaemonSet(TypedObject spec)
    {
        var strategy = spec.DefaultsOf<DaemonSetSpec>().Ensure("updateStrategy").DefaultsOf<DaemonSetUpdateStrategy>();
        if (strategy.Text("type") == RollingUpdate)
            strategy.Ensure("rollingUpdate").DefaultsOf<DaemonSetRollingUpdate>();
        strategy.Find("rollingUpdate")?.Default("maxUnavailable", 0).Default("maxSurge", 0);
    }

    static void StatefulSet(TypedObject spec)
    {
        spec.DefaultsOf<StatefulSetSpec>();
        spec.Ensure("persistentVolumeClaimRetentionPolicy").DefaultsOf<ClaimRetentionPolicy>();
        var strategy = spec.Ensure("updateStrategy");
        if (strategy.IsUnset("type"))
            strategy.DefaultsOf<StatefulSetUpdateStrategy>().Ensure("rollingUpdate");
        strategy.Find("rollingUpdate")?.Default("partition", 0);
        if (strategy.Text("type") == RollingUpdate)
            strategy.Find("rollingUpdate")?.Default("maxUnavailable", 1);
        foreach (var claim in spec.Elements("volumeClaimTemplates"))
            claim.Put("kind", "PersistentVolumeClaim").Put("apiVersion", "v1");
    }

    static void ReplicationController(TypedObject controller)
    {
        var spec = controller.Ensure("spec");
        var labels = spec.Find("template")?.Find("metadata")?["labels"];
        spec.DefaultTo("selector", labels);
        controller.Ensure("metadata").DefaultTo("labels", labels);
    }

    /// <summary>These do not apply to the template of a CronJob.</summary>
    static void Job(TypedObject job)
    {
        var spec = job.Ensure("spec");
        if (!spec.Has("parallelism"))
            spec.Default("completions", 1);
        if (spec.Has("backoffLimitPerIndex"))
            spec.Default("backoffLimit", int.MaxValue);
        spec.DefaultsOf<JobSpec>()
            .Default("suspend", false)
            .Default("manualSelector", false)
            .Default("podReplacementPolicy", spec.Has("podFailurePolicy") ? "Failed" : "TerminatingOrFailed");
        job.Ensure("metadata").DefaultTo("labels", spec.Find("template")?.Find("metadata")?["labels"]);
    }

    static void Autoscaler(TypedObject spec)
    {
        spec.DefaultsOf<HorizontalPodAutoscalerSpec>();
        if (spec.IsUnset("metrics"))
            spec.Put("metrics", new JsonArray(CpuUtilizationMetric()));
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
