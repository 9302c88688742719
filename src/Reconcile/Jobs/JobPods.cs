using System.Globalization;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Jobs;

/// <summary>
/// The pods of a job. Those of an Indexed one know their index by variable, host name, label and annotation.
/// </summary>
static class JobPods
{
    public static bool IsActive(Pod pod) => !pod.IsTerminal() && !pod.IsBeingDeleted();

    public static bool IsTerminating(Pod pod) => pod.IsBeingDeleted() && !pod.IsTerminal() && !pod.AwaitsFinalizers();

    public static bool ReplacesOnlyStopped(Job job) =>
        job.Spec.PodReplacementPolicy is { } policy
            ? policy == PodReplacementPolicy.Failed
            : job.Spec.PodFailurePolicy is not null;

    /// <summary>Whether a pod's node can't confirm that it has stopped.</summary>
    public static bool IsLost(ClusterState state, Pod pod) =>
        state.Find<Node>(Node.KindName, "", pod.Spec.NodeName ?? "")?.Serves() == false;

    /// <summary>The jobs with terminating pods on a node that was lost, came back or was removed.</summary>
    public static IEnumerable<Job> WaitingFor(ClusterState state, Change node) =>
        from pod in (node.Before as Node)?.Serves() == (node.After as Node)?.Serves() ? [] : state.PodsOn(node.Key.Name)
        where IsTerminating(pod)
        let job = pod.Metadata.Controller() is { } reference ? state.OwnerOf(pod, reference) as Job : null
        where job is not null
        select job;

    /// <summary>Null if it has none, or one that the job does not have.</summary>
    public static int? IndexOf(Job job, Pod pod) =>
        int.TryParse(
            pod.Metadata.Annotations.GetValueOrDefault(Job.IndexKey),
            NumberStyles.None,
            CultureInfo.InvariantCulture,
            out var index
        )
        && index < job.Spec.Completions
            ? index
            : null;

    /// <param name="index">Null in a job that is not Indexed.</param>
    public static Pod New(ClusterState state, Job job, int? index, JobCount count, Ids ids)
    {
        var (template, uid) = (job.Spec.Template, job.Metadata.Uid ?? "");
        if (!job.Spec.ManualSelector)
            template = template.With(
                (Job.NameLabel, job.Name),
                (Job.UidLabel, uid),
                (Job.OldNameLabel, job.Name),
                (Job.OldUidLabel, uid)
            );
        template = template with
        {
            Metadata = template.Metadata with
            {
                Finalizers = [.. template.Metadata.Finalizers.Union([Job.TrackingFinalizer])],
            },
        };
        return index is { } number
            ? NewPods.Of(state, Numbered(template, job, number, count), job, $"{job.Name}-{number}-{ids.Ending()}", ids)
            : NewPods.Of(state, template, job, $"{job.Name}-{ids.Ending()}", ids);
    }

    static PodTemplate Numbered(PodTemplate template, Job job, int index, JobCount count)
    {
        var text = index.ToString(CultureInfo.InvariantCulture);
        var labelled = template.With((Job.IndexKey, text));
        var annotations = new Dictionary<string, string>(labelled.Metadata.Annotations) { [Job.IndexKey] = text };
        if (job.Spec.BackoffLimitPerIndex is not null)
            IndexAttempts.Annotate(annotations, count.Attempts.GetValueOrDefault(index));
        return labelled with
        {
            Metadata = labelled.Metadata with { Annotations = annotations },
            Spec = labelled.Spec with
            {
                Hostname = labelled.Spec.Hostname ?? $"{job.Name}-{index}",
                InitContainers = [.. labelled.Spec.InitContainers.Select(WithIndex)],
                Containers = [.. labelled.Spec.Containers.Select(WithIndex)],
            },
        };

        Container WithIndex(Container container) =>
            container.Env.Any(each => each.Name == Job.IndexVariable)
                ? container
                : container with
                {
                    Env = [.. container.Env, new EnvVar { Name = Job.IndexVariable, Value = text }],
                };
    }
}
