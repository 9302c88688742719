using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;
using Orchestrator.Scheduler;

namespace Orchestrator.Volumes;

/// <summary>Asks the scheduler where the pods of claims could run if the claims were there. Pure.</summary>
static class VolumeTargets
{
    /// <summary>The best node that is not excluded, or why there is none.</summary>
    public static (string? Node, string Problem) Choose(
        ClusterState state,
        IReadOnlyList<PersistentVolumeClaim> claims,
        IReadOnlyList<Pod> pods,
        Func<string, bool> isExcluded
    )
    {
        var open = state
            .All<Node>(Node.KindName)
            .Where(node => !isExcluded(node.Name) && Problem(state, claims, node.Name) is null)
            .Select(node => node.Name)
            .ToHashSet();
        if (open.Count == 0)
            return (null, WhyNoneIsOpen(state, claims, isExcluded));
        var copies = pods.Where(pod => !pod.IsBeingDeleted()).Select(pod => Unplaced(state, pod)).ToList();
        if (copies.Count == 0)
        {
            var volumes = state.All<PersistentVolume>(PersistentVolume.KindName).ToLookup(each => each.NodeName());
            return (open.Order(StringComparer.Ordinal).MinBy(node => volumes[node].Count()), "");
        }

        // The first pod chooses, and the others must fit there too.
        state = pods.Aggregate(state, (without, pod) => without.Without(pod.Key));
        var decision = Placement.Decide(Only(state, open).With(copies[0]), [copies[0]])[0];
        if (decision is not Placed { Node: var chosen })
            return (null, Explain(decision, open));
        var all = copies.Aggregate(Only(state, [chosen]), (with, pod) => with.With(pod));
        return Placement.Decide(all, copies).FirstOrDefault(each => each is not Placed) is { } left
            ? (null, Explain(left, [chosen]))
            : (chosen, "");
    }

    /// <summary>Why the node can't get a volume of these claims; null if it can.</summary>
    public static string? Problem(ClusterState state, IReadOnlyList<PersistentVolumeClaim> claims, string name) =>
        state.Find<Node>(Node.KindName, "", name) is not { } node ? $"there is no node {name}"
        : !node.IsReady() ? $"node {name} is not ready"
        : node.Spec.Unschedulable ? $"node {name} is cordoned"
        : claims.Any(claim => ReplicatedVolumes.IsWanted(state, claim))
        && ReplicaSupport.Of(state, name).Problem is { } lack
            ? $"node {name} {lack}"
        : claims.Select(claim => VolumeChoice.ClassOf(state, claim)).FirstOrDefault(each => each?.Allows(node) == false)
            is { } its
            ? $"the allowedTopologies of StorageClass {its.Name} exclude node {name}"
        : null;

    /// <summary>Why stopping these pods would leave one down for good; null if all come back.</summary>
    public static string? WhyNotRestartable(ClusterState state, IEnumerable<Pod> pods, bool force)
    {
        foreach (var pod in pods.Where(pod => pod.Spec.NodeName is not null && !pod.IsBeingDeleted()))
        {
            if (pod.Metadata.Controller() is not { } controller)
            {
                if (!force)
                    return $"pod {pod.Name} has no controller that would recreate it; use force to delete it anyway";
            }
            else if (IsTiedToNode(state.Find(new(controller.Kind, pod.Namespace, controller.Name))))
                return $"pod {pod.Name} is tied to its node by {controller.Kind} {controller.Name}; stop that first";
        }

        return null;
    }

    static string WhyNoneIsOpen(
        ClusterState state,
        IReadOnlyList<PersistentVolumeClaim> claims,
        Func<string, bool> isExcluded
    ) =>
        state
            .All<Node>(Node.KindName)
            .Where(node => !isExcluded(node.Name) && node.IsReady() && !node.Spec.Unschedulable)
            .Select(node => Problem(state, claims, node.Name))
            .FirstOrDefault()
        ?? "no other node is ready and schedulable";

    static bool IsTiedToNode(Model.Meta.Resource? owner) =>
        owner
            is DaemonSet
                or ReplicaSet { Spec.Template.Spec.NodeName: not null }
                or StatefulSet { Spec.Template.Spec.NodeName: not null }
                or Job { Spec.Template.Spec.NodeName: not null };

    // Of its claims only CSI and NFS ones restrict where it can go.
    static Pod Unplaced(ClusterState state, Pod pod) =>
        pod with
        {
            Spec = pod.Spec with
            {
                NodeName = null,
                Volumes =
                [
                    .. pod.Spec.Volumes.Where(volume =>
                        pod.ClaimOf(volume) is null
                        || (
                            volume.PersistentVolumeClaim is { } used
                            && state.Find<PersistentVolumeClaim>(
                                PersistentVolumeClaim.KindName,
                                pod.Namespace,
                                used.ClaimName
                            )
                                is { } claim
                            && claim.IsBound()
                            && claim.NodeName() is null
                        )
                    ),
                ],
            },
            Status = new(),
        };

    // The other nodes stay, for the topology of their pods, but have room for none. A pod may tolerate a cordon.
    static ClusterState Only(ClusterState state, HashSet<string> open) =>
        state
            .All<Node>(Node.KindName)
            .Where(node => !open.Contains(node.Name))
            .Aggregate(state, (with, node) =>
                with.With(
                    node with
                    {
                        Status = node.Status with { Allocatable = new Dictionary<string, Model.Values.Quantity>() },
                    }
                )
            );

    static string Explain(Decision decision, HashSet<string> open) =>
        $"pod {decision.Pod.Name} could not run there: "
        + decision switch
        {
            Unplaced { Because: { } because } => because,
            Unplaced unplaced => string.Join(
                "; ",
                unplaced
                    .Refusals.Where(each => open.Contains(each.Node))
                    .Take(3)
                    .Select(each => $"{each.Node}: {each.Detail}")
            ),
            _ => "it would have to preempt other pods",
        };
}
