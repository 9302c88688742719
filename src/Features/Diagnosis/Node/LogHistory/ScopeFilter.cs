using Orchestrator.Contracts;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Values;
using Orchestrator.Model.Workloads;

namespace Orchestrator.NodeAgent.Logs.History;

/// <summary>Decides which pods a search or a purge means.</summary>
sealed class ScopeFilter
{
    readonly LogScope _scope;
    readonly LabelSelector? _selector;
    readonly string _object;

    /// <param name="scope">Without a namespace it means all, which only the export asks for.</param>
    /// <exception cref="ArgumentException">Its selector is invalid.</exception>
    public ScopeFilter(LogScope scope)
    {
        (_scope, _object) = (scope, $"{scope.Kind}/{scope.Name}");
        if (scope.Selector is not "" && !LabelSelectorText.TryParse(scope.Selector, out _selector, out var problem))
            throw new ArgumentException($"invalid selector: {problem}");

        // The pods of other kinds may be filed under a workload above them.
        if (scope.Kind is Deployment.KindName or StatefulSet.KindName or DaemonSet.KindName or CronJob.KindName)
            Workload = Segment.HashOfWorkload(_object);
    }

    /// <summary>The hash of the only workload that can match; 0 if any can.</summary>
    public uint Workload { get; }

    public bool MayMatch(Segment segment) => Workload == 0 || Workload == segment.Workload;

    public bool Matches(LogSource pod) =>
        (_scope.Namespace is "" || pod.Namespace == _scope.Namespace)
        && pod.CreatedMilliseconds >= _scope.CreatedAfterMilliseconds
        && _scope.Kind switch
        {
            "" => true,
            Pod.KindName => pod.Pod == _scope.Name || pod.Uid == _scope.Name,
            _ => pod.Workload == _object || pod.Owner == _object,
        }
        && _selector?.Matches(pod.Labels) != false;

    /// <summary>Earlier releases kept only the name of a removed pod, so a purge takes all that may match.</summary>
    public bool MatchesRemoved(Pod pod) =>
        pod.Metadata.CreationTimestamp is not null
            ? Matches(LogRun.SourceOf(pod))
            : pod.Namespace == _scope.Namespace && pod.Name.StartsWith(_scope.Name, StringComparison.Ordinal);
}
