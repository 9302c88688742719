using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;

namespace Orchestrator.Model.Workloads;

/// <summary>What the kinds of workloads have in common.</summary>
public static class WorkloadTraits
{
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
