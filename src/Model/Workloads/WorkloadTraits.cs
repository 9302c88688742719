using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;

namespace Orchestrator.Model.Workloads;

/// <summary>One behaviour in which workloads of <c>orch apply</c> and of the Kubernetes API differ.</summary>
/// <param name="Name">Such as "Rolls on config change".</param>
/// <param name="Reason">What decides it: how the workload was created, or an annotation.</param>
public sealed record WorkloadTrait(string Name, bool Holds, string Reason);

/// <summary>Which behaviours hold for a workload, and why. It asks the same rules as controllers and agents.</summary>
public static class WorkloadTraits
{
    public static bool FollowsKubernetes(this Resource resource) =>
        resource.Metadata.Behavior == WorkloadBehavior.Kubernetes;

    /// <summary>Whether it is a pod, or creates pods directly or indirectly.</summary>
    public static bool IsWorkload(Resource resource) =>
        resource
            is Pod
                or Deployment
                or ReplicaSet
                or ReplicationController
                or StatefulSet
                or DaemonSet
                or Job
                or CronJob;

    /// <summary>The template of a workload's pods; null for any other object, and for a CronJob.</summary>
    public static PodTemplate? TemplateOf(Resource? workload) =>
        workload switch
        {
            DaemonSet set => set.Spec.Template,
            Job job => job.Spec.Template,
            _ => Scale.Of(workload)?.Template,
        };

    /// <summary>Whether a container that does not set <c>allowPrivilegeEscalation</c> may gain privileges.</summary>
    public static bool AllowsPrivilegeEscalation(Resource workload) => workload.FollowsKubernetes();

    /// <summary>Empty for an object that is no workload or pod.</summary>
    public static IReadOnlyList<WorkloadTrait> Of(Resource workload)
    {
        if (!IsWorkload(workload))
            return [];
        var origin = workload.FollowsKubernetes() ? "default of the Kubernetes API" : "default of orch apply";
        var rolls = RolloutAnnotations.RollsOnConfigChange(workload);
        List<WorkloadTrait> traits = [];
        if (workload is Deployment or StatefulSet or DaemonSet)
            traits.Add(new("Rolls on config change", rolls, Reason(RolloutAnnotations.OnConfigChange)));
        if (workload is Deployment deployment)
        {
            traits.Add(new("Pods read copies of ConfigMaps", rolls, Reason(RolloutAnnotations.OnConfigChange)));
            var rollsBack = RolloutAnnotations.RollsBack(deployment);
            traits.Add(new("Rolls back automatically", rollsBack, Reason(RolloutAnnotations.AutoRollback)));
        }

        if (workload is StatefulSet set)
        {
            var reason =
                set.Spec.Template.Metadata.Annotations.TryGetValue(AutomaticFailover.Annotation, out var chosen)
                    ? $"annotation {AutomaticFailover.Annotation}={chosen}"
                : set.FollowsKubernetes() && !AutomaticFailover.IsOptIn(set) ? "created before 0.3"
                : origin;
            traits.Add(new("Fences pods that can move", AutomaticFailover.IsOn(set, set.Spec.Template), reason));
        }

        traits.Add(new("Privilege escalation by default", AllowsPrivilegeEscalation(workload), origin));
        return traits;

        string Reason(string annotation) =>
            workload.Metadata.Annotations.GetValueOrDefault(annotation) switch
            {
                null => origin,
                ("true" or "false") and var value => $"annotation {annotation}={value}",
                var other => $"{origin}; annotation {annotation}={other} is neither true nor false",
            };
    }

    /// <summary>Also of a pod, a CronJob and a revision.</summary>
    public static PodSpec? PodSpecOf(Resource resource) =>
        resource switch
        {
            Pod pod => pod.Spec,
            CronJob cron => cron.Spec.JobTemplate.Spec.Template.Spec,
            ControllerRevision revision => revision.Data.Spec.Template.Spec,
            _ => TemplateOf(resource)?.Spec,
        };
}
