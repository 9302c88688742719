using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile.Garbage;

namespace Orchestrator.Reconcile.Csi;

/// <summary>
/// Keeps a VolumeAttachment for each node whose pods use a volume, and only one for a volume that is not shared. One
/// is deleted when its node confirms that it has unmounted the volume (<see cref="NodeStorage"/>), or when the node is
/// lost and its pods are known to have stopped.
/// </summary>
public static class Attachments
{
    /// <summary>By this taint the operator says that a lost node is powered off (KEP-2268).</summary>
    public const string OutOfService = "node.kubernetes.io/out-of-service";

    public static Plan Reconcile(
        ClusterState state,
        string name,
        DateTimeOffset now,
        TimeSpan nodeLease,
        Ids ids,
        TimeRebase? rebase = null
    )
    {
        var volume = state.Find<PersistentVolume>(PersistentVolume.KindName, "", name);
        var users = volume is null ? [] : UsersOf(state, volume);
        var present = VolumeAttachment.OfVolume(state, name).ToList();
        var plans = present
            .Where(each => each is { State: not null, IsBeingDeleted: false })
            .Select(each =>
                users.Exists(pod => pod.Spec.NodeName == each.Node)
                    ? InState(each, VolumeAttachment.Wanted)
                    : Release(state, each, now, nodeLease, rebase)
            );
        return PlanBatch.Combine(
            volume is null ? plans : plans.Concat(Attach(state, volume, users, present, ids)),
            now
        );
    }

    static List<Pod> UsersOf(ClusterState state, PersistentVolume volume) =>
        volume.Spec.ClaimRef is { } reference
        && state.Find(reference.Key) is PersistentVolumeClaim claim
        && ExternalStorage.VolumeOf(claim, state.Find)?.Name == volume.Name
            ?
            [
                .. state
                    .In<Pod>(Pod.KindName, claim.Namespace)
                    .Where(pod => pod.Spec.NodeName is not null && !pod.IsTerminal() && pod.Uses(claim))
                    .OrderBy(pod => pod.Metadata.CreationTimestamp),
            ]
            : [];

    static IEnumerable<Plan> Attach(
        ClusterState state,
        PersistentVolume volume,
        List<Pod> users,
        List<VolumeAttachment> present,
        Ids ids
    )
    {
        if (VolumeAttachment.AttacherOf(volume, state.Find) is not { } attacher)
            return [];
        var plans =
            from name in users
                .Where(pod => !pod.IsBeingDeleted())
                .Select(pod => pod.Spec.NodeName)
                .OfType<string>()
                .Distinct()
            where state.Find<Node>(Node.KindName, "", name) is { } node && volume.IsOn(node)
            where attacher == VolumeAttachment.IscsiAttacher || CsiNode.Limit(state, name, attacher) is not null
            where state.Find(VolumeAttachment.KeyOf(volume, attacher, name)) is null
            select new Plan([new Create(New(volume, attacher, name, ids))], $"attaches to {name}");

        // One that is being deleted counts: its attacher holds it until the storage has cut that node off.
        return volume.IsShared() ? plans : plans.Take(present.Count == 0 ? 1 : 0);
    }

    static Plan Release(
        ClusterState state,
        VolumeAttachment attachment,
        DateTimeOffset now,
        TimeSpan nodeLease,
        TimeRebase? rebase
    )
    {
        var (stored, node) = (attachment.Stored, state.Find<Node>(Node.KindName, "", attachment.Node));
        Plan Detach(string because) =>
            new(
                [
                    new Expect(new ResourceKey(Node.KindName, "", attachment.Node), node?.Metadata.Revision() ?? 0),
                    new Delete(stored.Key, stored.Metadata.Uid),
                ],
                $"detaches from {attachment.Node}, which {because}"
            );

        if (node is null || IsOff(node))
            return Detach(node is null ? "was removed" : "is out of service");
        var asking = InState(attachment, VolumeAttachment.Releasing);

        // Nothing cuts a node off an iSCSI target, and its kernel may still write the filesystem's journal.
        if (LostSince(node) is not { } lost || attachment.Attacher == VolumeAttachment.IscsiAttacher)
            return asking;
        var fenced = rebase.Apply(lost) + nodeLease + RemovedNodePods.Fence;
        return fenced <= now ? Detach("is lost and fenced") : asking with { NextCheck = fenced };
    }

    static bool IsOff(Node node) =>
        LostSince(node) is not null && node.Spec.Taints.Any(each => each.Key == OutOfService);

    static DateTimeOffset? LostSince(Node node) =>
        node.Serves() || Nodes.NodeHealth.IsStoppingPods(node)
            ? null
            : node.Status.Conditions.Find(NodeConditions.Ready)?.LastTransitionTime;

    static Plan InState(VolumeAttachment attachment, string wanted) =>
        attachment.State == wanted
            ? Plan.Nothing
            : new(
                [new Update(attachment.Stored.Annotated((VolumeAttachment.StateAnnotation, wanted)))],
                $"is {wanted} on {attachment.Node}"
            );

    static Resource New(PersistentVolume volume, string attacher, string node, Ids ids)
    {
        var spec = new JsonObject
        {
            ["attacher"] = attacher,
            ["nodeName"] = node,
            ["source"] = new JsonObject { ["persistentVolumeName"] = volume.Name },
        };
        var status = new JsonObject { ["attached"] = attacher == VolumeAttachment.IscsiAttacher };
        return new Unstructured("storage.k8s.io/v1", "VolumeAttachment")
        {
            Metadata = new() { Name = VolumeAttachment.KeyOf(volume, attacher, node).Name, Uid = ids.Uid() },
            OtherFields = new()
            {
                ["spec"] = JsonElement.Parse(spec.ToJsonString()),
                ["status"] = JsonElement.Parse(status.ToJsonString()),
            },
        }.Annotated((VolumeAttachment.StateAnnotation, VolumeAttachment.Wanted));
    }
}
