using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Scheduling;

/// <summary>
/// The DisruptionTarget condition, by which a Job's podFailurePolicy tells a disruption from a failure.
/// </summary>
public static class Disruption
{
    /// <summary>Goes before the pod's delete, in the same command. It carries no spec, to keep that small.</summary>
    public static UpdateStatus Mark(Pod pod, string reason, string message, DateTimeOffset now)
    {
        var condition = new Condition
        {
            Type = PodConditions.DisruptionTarget,
            Status = ConditionStatus.True,
            Reason = reason,
            Message = message,
            LastTransitionTime = now,
        };
        return new(
            new Pod
            {
                Metadata = new ObjectMeta
                {
                    Name = pod.Name,
                    Namespace = pod.Namespace,
                    Uid = pod.Metadata.Uid,
                    ResourceVersion = pod.Metadata.ResourceVersion,
                },
                Status = pod.Status with { Conditions = pod.Status.Conditions.With(condition) },
            }
        );
    }
}
