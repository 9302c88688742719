using System.Runtime.CompilerServices;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Reconcile.Volumes.Moves;

namespace Orchestrator.Reconcile.Volumes.Replication;

/// <summary>
/// The standbys of a <see cref="ReplicaGroup"/> on one node, which receive their snapshots together. Each is stored like
/// the copy of an unfinished move, so no claim binds it, and <see cref="Reclaim"/> deletes it once it has no role.
/// </summary>
/// <param name="Id">The uid in their claimRefs.</param>
public sealed record StandbySet(string Id, string Node, IReadOnlyList<PersistentVolume> Volumes)
{
    // Keyed by the immutable set of volumes, so that a lookup costs no scan of them.
    static readonly ConditionalWeakTable<object, StandbySet[]> Decoded = [];

    /// <summary>Whether it has had a complete snapshot.</summary>
    public bool IsSynced =>
        Volumes.All(each => each.Annotation(VolumeAnnotations.StandbyStage) == VolumeAnnotations.Synced);

    /// <summary>Oldest first.</summary>
    public static IReadOnlyList<StandbySet> All(ClusterState state) =>
        state.Objects.TryGetValue(PersistentVolume.KindName, out var volumes)
            ? Decoded.GetValue(volumes, _ => Decode(state))
            : [];

    public static IEnumerable<StandbySet> Of(ClusterState state, PersistentVolume primary) =>
        All(state).Where(set => set.For(primary) is not null);

    public PersistentVolume? For(PersistentVolume primary) =>
        Volumes.FirstOrDefault(each => each.Annotation(VolumeAnnotations.StandbyOf) == primary.Name);

    /// <summary>Whether a new standby is about to take over the image of this discarded copy.</summary>
    public static bool Consumes(ClusterState state, PersistentVolume copy) =>
        copy.IsReplicated()
        && VolumeSwitch.IsCopy(copy.Spec.ClaimRef?.Name ?? "")
        && !copy.IsStandby()
        && All(state)
            .SelectMany(set => set.Volumes)
            .Any(each => each.Annotation(VolumeAnnotations.StandbySeed) == copy.Name);

    /// <summary>After a lossless switch, the old primaries become the standbys.</summary>
    public static IEnumerable<Operation> AfterSwitch(ClusterState state, VolumeMove move, Func<string> newUid)
    {
        if (move.Status is not { Method: ReplicatedVolumes.MoveMethod, DataTime: null, SourceNode: { } node })
            return [];
        var pairs =
            from each in move.Status.Volumes
            let primary = VolumeSwitch.Find(state, each.To)
            where primary is not null && VolumeChoice.PhaseOf(state, primary) == VolumePhase.Bound
            select (primary, each.From);
        return Create(pairs, node, newUid);
    }

    /// <param name="members">Bound volumes, each with the name of its standby's seed, if any.</param>
    internal static List<Operation> Create(
        IEnumerable<(PersistentVolume Primary, string? Seed)> members,
        string node,
        Func<string> newUid
    )
    {
        var id = newUid();
        return
        [
            .. members.Select(each => new Create(
                VolumeSwitch
                    .Incoming(each.Primary, each.Primary.Spec.ClaimRef! with { Uid = id }, node, newUid()) // it is bound
                    .WithAnnotation(VolumeAnnotations.StandbyOf, each.Primary.Name)
                    .WithAnnotation(VolumeAnnotations.StandbySeed, each.Seed)
            )),
        ];
    }

    internal static PersistentVolume WithoutRole(PersistentVolume volume) =>
        volume
            .WithAnnotation(VolumeAnnotations.StandbyOf, null)
            .WithAnnotation(VolumeAnnotations.StandbyStage, null)
            .WithAnnotation(VolumeAnnotations.StandbySeed, null);

    static StandbySet[] Decode(ClusterState state) =>
        [
            .. from volume in state.All<PersistentVolume>(PersistentVolume.KindName)
            where volume.IsStandby() && volume.IsReplicated() && VolumeSwitch.IsIncoming(volume)
            group volume by (Id: volume.Spec.ClaimRef?.Uid ?? "", Node: volume.NodeName() ?? "") into same
            let set = new StandbySet(same.Key.Id, same.Key.Node, [.. same])
            // Of two, the unsynced one is being built. A clock may have jumped between their creations.
            orderby !set.IsSynced, same.Max(each => each.Metadata.Revision())
            select set,
        ];
}
