using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Garbage;

/// <summary>Removes what has lost its reason to be: objects whose owners or namespace are gone, pods of a node that is no longer part of the cluster.</summary>
public static class GarbageReconciler
{
    /// <summary>
    /// The name of a StatefulSet's pod whose node is no longer part of the cluster, and can't say that it has stopped, is kept for its grace, a lease and this: the node's fence has fallen by then.
    /// A pod without a fence is replaced too: removing the node is the operator's word that it has stopped.
    /// </summary>
    static readonly TimeSpan Fence = TimeSpan.FromSeconds(12);

    /// <summary>Objects removed in one step: a revision keeps all of them as they were.</summary>
    const int BatchSize = 250;

    /// <param name="nodeLease">How long a node may be silent.</param>
    public static Plan Reconcile(ClusterState state, DateTimeOffset now, TimeSpan nodeLease)
    {
        DateTimeOffset? nextCheck = null;
        var uids = state.Objects.Values.SelectMany(kind => kind.Values).Select(each => each.Metadata.Uid).OfType<string>().ToHashSet(StringComparer.Ordinal);
        var operations = new List<Operation>();
        var because = new List<string>();
        foreach (var resource in state.Objects.Values.SelectMany(kind => kind.Values))
        {
            if (Reason(state, uids, resource) is not { } reason) continue;
            if (resource is PersistentVolumeClaim claim && claim.IsBeingDeleted()) continue; // it goes after its pods, as ClaimReconciler sees to
            var lost = resource is Pod { Spec.NodeName: { } name } && state.Find<Node>(Node.KindName, "", name) is null;
            if (!lost && resource is Pod pod && pod.IsBeingDeleted()) continue;
            if (lost && resource.Metadata.Controller()?.Kind == StatefulSet.KindName)
            {
                var free = (resource.Metadata.DeletionTimestamp ?? now) + nodeLease + Fence;
                lost = free <= now;
                if (!lost) nextCheck = nextCheck < free ? nextCheck : free;
                if (!lost && resource.Metadata.DeletionTimestamp is not null) continue;
            }

            operations.Add(new Delete(resource.Key, resource.Metadata.Uid, lost ? 0 : null));
            because.Add($"{resource.Key}: {reason}");
            if (operations.Count < BatchSize) continue;
            nextCheck = now;
            break;
        }

        return operations.Count == 0 && nextCheck is null ? Plan.Nothing : new Plan(operations, string.Join("; ", because), nextCheck);
    }

    static string? Reason(ClusterState state, HashSet<string> uids, Resource resource)
    {
        var owners = resource.Metadata.OwnerReferences;
        if (owners.Count > 0 && owners.All(owner => !uids.Contains(owner.Uid))) return $"its owner {owners[0].Name} is gone";
        if (resource.Namespace.Length > 0 && state.Find<Namespace>(Namespace.KindName, "", resource.Namespace) is null)
            return $"namespace {resource.Namespace} is gone";
        if (resource.Namespace.Length > 0 && state.Find<Namespace>(Namespace.KindName, "", resource.Namespace) is { } home && home.IsBeingDeleted()) return $"namespace {resource.Namespace} is being deleted";
        if (resource is Namespace ending && ending.IsBeingDeleted() && !state.IsInUse(ending.Name)) return "nothing is left in it";
        return resource is Pod { Spec.NodeName: { } node } && state.Find<Node>(Node.KindName, "", node) is null ? $"node {node} is gone" : null;
    }
}
