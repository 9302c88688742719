using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.DaemonSets;

/// <summary>The nodes that get no pod of a DaemonSet because they can't run one of its images.</summary>
sealed record SkippedNodes(HashSet<string> Names, LimitedImage? Cause)
{
    const string ConditionType = "NodesSkipped";

    /// <summary>If no node can run them, none is skipped: pending pods are noticed, and an empty DaemonSet is not.</summary>
    public static SkippedNodes Of(ClusterState state, DaemonSet set, List<Node> nodes)
    {
        var images = ImagePlatforms.Of(state)?.LimitsOf(set.Spec.Template.Spec) ?? [];
        var unfit = nodes.FindAll(node => !images.All(image => image.RunsOn(node)));
        return unfit.Count == 0 || unfit.Count == nodes.Count
            ? new([], null)
            : new([.. unfit.Select(node => node.Name)], images.First(image => !image.RunsOn(unfit[0])));
    }

    public IReadOnlyList<Condition> Update(IReadOnlyList<Condition> conditions, DateTimeOffset now) =>
        Cause is null
            ? [.. conditions.Where(each => each.Type != ConditionType)]
            : conditions.With(
                new Condition
                {
                    Type = ConditionType,
                    Status = ConditionStatus.True,
                    Reason = "ImagePlatform",
                    Message = $"{Names.Count} node(s) get no new pod: {Cause}",
                    LastTransitionTime = now,
                }
            );
}
