using System.Globalization;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Values;
using Orchestrator.Reconcile.Volumes.Moves;
using Orchestrator.Reconcile.Volumes.Replication;

namespace Orchestrator.Reconcile.Volumes.Inventory;

/// <summary>Edits of a built-in volume's object: its rank, its claim and its policy.</summary>
public static class VolumeOwnership
{
    /// <summary>
    /// Makes it the newest volume of a claim's name. The time orders it against volumes that a restored state has
    /// forgotten, and the counter against the known ones, whatever the clock says.
    /// </summary>
    public static PersistentVolume AsNewest(
        this PersistentVolume volume,
        ClusterState state,
        ResourceKey claim,
        DateTimeOffset? time
    )
    {
        var stored =
            from each in state.All<PersistentVolume>(PersistentVolume.KindName)
            where each.Spec.ClaimRef?.Key == claim
            select each.DataGeneration();
        var reported =
            from each in NodeInventory.All(state)
            from held in each.Inventory.Volumes
            where held.Name == volume.Name || held.Identity?.ClaimKey() == claim
            select held.Identity?.Generation ?? 0;
        var newest = stored.Concat(reported).Append(volume.DataGeneration()).Max();
        return volume
            .WithGeneration(Math.Max(newest + 1, time?.ToUnixTimeMilliseconds() ?? 0))
            .WithAnnotation(VolumeAnnotations.Cluster, VolumeIdentity.ClusterOf(state))
            .WithAnnotation(VolumeAnnotations.ReplacedBy, null)
            .WithAnnotation(VolumeAnnotations.AdoptedBy, null)
            .WithAnnotation(VolumeAnnotations.Recovery, null)
            .WithAnnotation(VolumeAnnotations.StandIn, null);
    }

    public static PersistentVolume WithGeneration(this PersistentVolume volume, long generation) =>
        volume.WithAnnotation(VolumeAnnotations.Generation, generation.ToString(CultureInfo.InvariantCulture));

    public static string PlaceOf(PersistentVolume volume) => $"volume {volume.Name} on node {volume.NodeName()}";

    /// <summary>A PersistentVolume from what the node knows.</summary>
    internal static PersistentVolume Describe(KnownVolume known, string uid)
    {
        var identity = known.Identity;
        var volume = known.Volume
            ?? new()
            {
                Metadata = new() { Name = known.Name, Uid = uid },
            };
        volume = volume with
        {
            Spec = volume.Spec with
            {
                Capacity = new Dictionary<string, Quantity>
                {
                    [ResourceNames.Storage] = Quantity.FromBytes(identity?.CapacityBytes ?? SizedVolumes.MinBytes),
                },
                AccessModes = known.Volume?.Spec.AccessModes ?? [AccessMode.ReadWriteOnce],
                StorageClassName = identity?.StorageClass,
                PersistentVolumeReclaimPolicy = identity?.Retain == false ? ReclaimPolicy.Delete : ReclaimPolicy.Retain,
                NodeAffinity = ClaimReconciler.AffinityTo(known.Node),
            },
            Status = new() { Phase = VolumePhase.Released, Usage = VolumeUsage.Used },
        };
        return StandbySet
            .WithoutRole(volume)
            .WithGeneration(identity?.Generation ?? 0)
            .WithAnnotation(VolumeAnnotations.Cluster, identity?.Cluster)
            .WithAnnotation(VolumeAnnotations.Lineage, identity?.Lineage)
            .WithAnnotation(DataOwners.Owner, identity?.Owner ?? volume.Annotation(DataOwners.Owner))
            .WithAnnotation(VolumeAnnotations.ReplacedBy, identity?.Replaced == true ? identity.Successor : null)
            .WithAnnotation(VolumeAnnotations.AdoptedBy, null)
            .WithAnnotation(VolumeHold.Annotation, null)
            .WithAnnotation(
                SizedVolumes.ProvisionedBy,
                identity?.Replicated == true ? ReplicatedVolumes.Provisioner
                    : identity?.Sized == true ? SizedVolumes.Provisioner
                    : null
            );
    }

    /// <summary>Creates or updates it. One that is being deleted, or is of another node, is replaced.</summary>
    internal static IReadOnlyList<Operation> Put(ClusterState state, PersistentVolume volume, string uid)
    {
        if (VolumeSwitch.Find(state, volume.Name) is not { } stored)
            return [new Create(volume)];
        if (
            stored.Metadata.Finalizers.Count > 0
            || (!stored.IsBeingDeleted() && stored.NodeName() == volume.NodeName())
        )
            return
            [
                new Update(
                    volume with
                    {
                        Metadata = stored.Metadata with { Annotations = volume.Metadata.Annotations },
                    }
                ),
            ];
        var metadata = volume.Metadata.Unversioned() with { Uid = uid, DeletionGracePeriodSeconds = null };
        return
        [
            new Expect(stored.Key, stored.Metadata.Revision()),
            new Delete(stored.Key),
            new Create(volume with { Metadata = metadata }),
        ];
    }

    internal static PersistentVolume For(this PersistentVolume volume, ClaimReference claim) =>
        volume with
        {
            Spec = volume.Spec with { ClaimRef = claim },
        };

    internal static PersistentVolume Retained(this PersistentVolume volume) => volume.WithPolicy(ReclaimPolicy.Retain);

    internal static PersistentVolume WithPolicy(this PersistentVolume volume, ReclaimPolicy policy) =>
        volume with
        {
            Spec = volume.Spec with { PersistentVolumeReclaimPolicy = policy },
        };
}
