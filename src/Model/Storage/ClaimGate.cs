using System.Diagnostics;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage.Operations;

namespace Orchestrator.Model.Storage;

/// <summary>Decides whether a new pod may start on a claim's data, for the scheduler and for each node.</summary>
public static class ClaimGate
{
    const int MaxNodesNamed = 5;

    /// <summary>Why no pod may start, to follow "claim NAME"; null if pods may.</summary>
    /// <param name="users">The claim's pods on other nodes.</param>
    public static string? WhyBlocked(
        ClusterState state,
        PersistentVolumeClaim claim,
        params IEnumerable<(string Pod, string Node)> users
    ) =>
        ClaimState.Of(state, claim) switch
        {
            ClaimState.Pending or ClaimState.Lost => null,
            ClaimState.Bound(var volume) => LeavingWriter(state, claim, volume, users),
            ClaimState.Held held => $"is held by {held.Holder} until its volume is switched",
            ClaimState.Promoting(_, var move) =>
                $"is being switched to its standby on node {move.Status.Node} by {VolumeHold.NameOf(move)}",
            ClaimState.Switching(var next) => $"is being switched to volume {next.Name}",
            ClaimState.Restoring({ Status.Phase: VolumeOperationPhase.Failed } failed) =>
                $"was not restored: restore it again, or delete {VolumeHold.NameOf(failed)} to start with an empty volume",
            ClaimState.Restoring(var running) => $"is being restored by {VolumeHold.NameOf(running)}",
            ClaimState.DataLost(var reason) => $"has lost its data: {reason}. {HowToStartEmpty(claim)}",
            ClaimState.Unowned => "has surviving data in an earlier namespace of this name; "
                + $"{DataOwners.HowToInherit(claim.Namespace)}. {HowToStartEmpty(claim)}",
            ClaimState.Unconfirmed(null, var nodes) => $"may have data on {Awaited(nodes)}. {HowToStartEmpty(claim)}",
            ClaimState.Unconfirmed({ } volume, var nodes) => $"may have newer data on {Awaited(nodes)}. "
                + $"To start on its present volume: orch volume adopt {volume.Name} -n {claim.Namespace}",
            _ => throw new UnreachableException(),
        };

    public static string HowToStartEmpty(PersistentVolumeClaim claim) =>
        $"To start without data: orch annotate -n {claim.Namespace} pvc/{claim.Name} {VolumeAnnotations.StartEmpty}=true";

    static string Awaited(IReadOnlyList<string> nodes) =>
        $"{string.Join(", ", nodes.Take(MaxNodesNamed))}, not seen since the cluster was restored; "
        + "rejoin each, or give it up with `orch node rm`";

    /// <summary>Without an attachment, as with NFS, nothing else keeps a ReadWriteOnce volume on one node.</summary>
    static string? LeavingWriter(
        ClusterState state,
        PersistentVolumeClaim claim,
        PersistentVolume volume,
        IEnumerable<(string Pod, string Node)> users
    ) =>
        !claim.IsShared()
        && volume.IsExternal()
        && VolumeAttachment.AttacherOf(volume, state.Find) is null
        && users.ToList() is [var (pod, node), ..] all
        && all.TrueForAll(user => state.Find<Pod>(Pod.KindName, claim.Namespace, user.Pod)?.IsBeingDeleted() == true)
            ? $"is ReadWriteOnce, and pod {pod} may still write to it on node {node}"
            : null;
}
