using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Jobs;

/// <summary>What a job's podFailurePolicy makes of a failed pod.</summary>
static class FailurePolicy
{
    /// <summary>The action of the first rule that matches, and why it does; Count if none does.</summary>
    public static (PodFailureAction Action, string? Cause) Match(Job job, Pod pod)
    {
        foreach (var (index, rule) in (job.Spec.PodFailurePolicy?.Rules ?? []).Index())
        {
            if (Cause(rule, pod) is { } cause)
                return (rule.Action, $"{cause} matching {rule.Action} rule at index {index}");
        }

        return (PodFailureAction.Count, null);
    }

    static string? Cause(PodFailureRule rule, Pod pod)
    {
        var name = $"{pod.Namespace}/{pod.Name}";
        if (rule.OnExitCodes is not { } codes)
            return rule
                .OnPodConditions.Where(each => pod.Status.Conditions.Find(each.Type)?.Status == each.Status)
                .Select(each => $"Pod {name} has condition {each.Type}")
                .FirstOrDefault();
        return (
            from container in pod.Status.ContainerStatuses.Concat(pod.Status.InitContainerStatuses)
            let code = container.State.Terminated?.ExitCode ?? 0
            where code != 0 && (codes.ContainerName is null || container.Name == codes.ContainerName)
            where codes.Values.Contains(code) == (codes.Operator == ExitCodeOperator.In)
            select $"Container {container.Name} for pod {name} failed with exit code {code}"
        ).FirstOrDefault();
    }
}
