using System.Globalization;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Schema;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Tables;
using Orchestrator.Model.Values;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.StatefulSets;
using Orchestrator.Reconcile.Volumes.Moves;
using Orchestrator.Reconcile.Volumes.Replication;

namespace Orchestrator.Reconcile.Volumes.Inventory;

/// <summary>Names the persistent data that a write destroys, by itself or through controllers.</summary>
public static class DataLoss
{
    /// <param name="orphans">A delete leaves what the object owns.</param>
    public static IEnumerable<string> Of(ClusterState state, Operation? operation, bool orphans = false)
    {
        var volumes = operation switch
        {
            Delete delete when state.Find(delete.Key) is PersistentVolume volume => [volume],
            Delete delete when state.Find(delete.Key) is { } live => VolumesOf(state, Doomed(state, live, orphans)),
            Update { Resource: StatefulSet set } => VolumesOf(state, ScaledAway(state, set)),
            Update { Resource: PersistentVolume volume }
                when VolumeChoice.PhaseOf(state, volume) == VolumePhase.Released
                    && state.Find(volume.Key) is PersistentVolume was
                    && (!VolumeChoice.IsReclaimed(was) || VolumeChoice.PhaseOf(state, was) != VolumePhase.Released) =>
            [
                volume,
            ],
            _ => [],
        };
        return volumes.Where(VolumeChoice.IsReclaimed).Select(volume => Describe(state, volume));
    }

    /// <summary>What would be lost with the disks of these nodes.</summary>
    public static IEnumerable<string> OfNodes(ClusterState state, LabelSelector nodes) =>
        from volume in state.All<PersistentVolume>(PersistentVolume.KindName)
        let claim = volume.Spec.ClaimRef
        where
            claim is not null
            && !volume.IsStandby()
            && state.Find<Node>(Node.KindName, "", volume.NodeName() ?? "") is { } node
            && nodes.Matches(node.Metadata.Labels)
        select $"{VolumeAnnotations.DataWarning}claim {claim.Namespace}/{claim.Name}: {VolumeOwnership.PlaceOf(volume)} "
            + (
                StandbySet.Of(state, volume).Any(each => each.IsSynced)
                    ? "has writes that its standby lacks, for some seconds"
                    : "has no replica"
            );

    static string Describe(ClusterState state, PersistentVolume volume)
    {
        var claim = volume.Spec.ClaimRef!; // else it is not reclaimed
        var fate = KnownVolume.TrashTime(state, volume) is { } time
            ? $"goes to the trash for {Durations.Text(time)}; until then `orch rollback` or `orch volume adopt` brings it back"
            : "is deleted for good; a rollback can't bring it back";
        var place = volume.IsBuiltIn() ? VolumeOwnership.PlaceOf(volume) : $"volume {volume.Name}";
        return $"{VolumeAnnotations.DataWarning}claim {claim.Namespace}/{claim.Name}: {place} {fate}";
    }

    static IEnumerable<PersistentVolume> VolumesOf(ClusterState state, IEnumerable<Resource?> objects) =>
        from claim in objects.OfType<PersistentVolumeClaim>()
        let volume = VolumeSwitch.Find(state, claim.Spec.VolumeName)
        where volume is not null && volume.IsBoundTo(claim)
        select volume;

    static List<Resource> Doomed(ClusterState state, Resource live, bool orphans)
    {
        if (!state.All<PersistentVolume>(PersistentVolume.KindName).Any())
            return [];
        if (live is Namespace)
            return [.. state.In<Resource>(PersistentVolumeClaim.KindName, live.Name)];
        List<Resource> doomed = [live, .. live.Key.Kind == Crds.StorageName ? ObjectsOf(state, live) : []];
        var uids = doomed.Select(each => each.Metadata.Uid).ToHashSet();
        for (var i = 0; i < doomed.Count && !orphans; i++)
        {
            // A pod's ephemeral volumes are meant to end with it.
            var owned = doomed[i] is Pod ? [] : state.OwnedBy(doomed[i].Metadata.Uid ?? "");
            doomed.AddRange(
                owned.Where(each =>
                    each.Metadata.OwnerReferences.All(owner => uids.Contains(owner.Uid)) && uids.Add(each.Metadata.Uid)
                )
            );
        }

        return doomed;
    }

    static IEnumerable<Resource> ObjectsOf(ClusterState state, Resource definition)
    {
        var spec = FieldView.Of(definition, "spec");
        return state.All<Resource>($"{spec["names"]["kind"].Text}.{spec["group"].Text}");
    }

    static IEnumerable<Resource?> ScaledAway(ClusterState state, StatefulSet set) =>
        from pod in state.OwnedBy<Pod>(Pod.KindName, set.Metadata.Uid ?? "")
        let ordinal = int.TryParse(pod.Name.Split('-')[^1], CultureInfo.InvariantCulture, out var number) ? number : -1
        let index = ordinal - (set.Spec.Ordinals?.Start ?? 0)
        where index < 0 || index >= Scale.Of(set)?.Replicas
        from delete in new SetClaims(state, set).ScaledAway(pod.Name).OfType<Delete>()
        select state.Find(delete.Key);
}
