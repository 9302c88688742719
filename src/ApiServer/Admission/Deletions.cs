using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;

namespace Orchestrator.ApiServer.Admission;

/// <summary>What goes with a user's delete: the finalizer of its propagation policy, and the revocation of a node.</summary>
public static class Deletions
{
    public static IReadOnlyList<string> Policies { get; } = ["Foreground", "Background", "Orphan"];

    /// <summary>The system namespaces may be users' own in a released cluster, so gRPC still deletes them.</summary>
    internal static bool IsProtected(string @namespace, Origin origin) =>
        @namespace == Namespace.Default
        || (origin == Origin.Kubernetes && @namespace is "kube-system" or "kube-public");

    internal static WriteStep Admit(Draft draft, WriteStep step, Delete delete, INodeMembership? members)
    {
        var live = draft.State.Find(delete.Key);
        if (delete.Key.Kind == Node.KindName && members is not null)
        {
            step = step with { Before = [.. step.Before, .. members.Revoke(draft.State, delete.Key.Name, draft.Now)] };
            if (draft.Origin == Origin.Kubernetes && live is Node node && members.IsMember(draft.State, node.Name))
                step = GuardAgent(draft, step, node);
            if (live is null && members.IsMember(draft.State, delete.Key.Name))
                return step with { Operation = null };
        }

        if (live is null || step.Propagation is not { } policy)
            return step;
        string[] wanted = policy switch
        {
            "Foreground" => [Deletion.ForegroundFinalizer],
            "Orphan" => [Deletion.OrphanFinalizer],
            _ => [],
        };
        var had = live.Metadata.Finalizers;
        var finalizers = had.Where(each => each is not (Deletion.ForegroundFinalizer or Deletion.OrphanFinalizer))
            .Concat(wanted)
            .ToList();
        if (had.ToHashSet().SetEquals(finalizers))
            return step;
        // An eviction has written the pod's status in this command, and checked its version then.
        var version = step.Before.Any(each => each is UpdateStatus) ? null : live.Metadata.ResourceVersion;
        var updated = live with
        {
            Metadata = live.Metadata with { Finalizers = finalizers, ResourceVersion = version },
        };
        return Deletion.IsFinalized(draft.State, live, updated)
            ? step with
            {
                Operation = new Update(updated),
            }
            : step with
            {
                Before = [.. step.Before, new Update(updated)],
            };
    }

    // A kubelet would register again, so users of kubectl do not expect the machine to be locked out.
    static WriteStep GuardAgent(Draft draft, WriteStep step, Node node)
    {
        var volumes = draft
            .State.All<PersistentVolume>(PersistentVolume.KindName)
            .Count(each => each.NodeName() == node.Name);
        var effect =
            $"deleting node {node.Name} revokes its certificate, and it needs a new token to join again"
            + (volumes > 0 ? $"; volumes that exist only there: {volumes}" : "");
        if (!node.IsReady() || node.Spec.Unschedulable)
            return step with { Warnings = [.. step.Warnings, effect] };
        var message = $"the node is running: drain or cordon it first, because {effect}";
        draft.Problems.Add(new WriteProblem(step.Index, "", message, ProblemKind.Forbidden) { Key = node.Key });
        return step;
    }
}
