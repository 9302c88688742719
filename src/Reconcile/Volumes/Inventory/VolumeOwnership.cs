using System.Globalization;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Values;
using Orchestrator.Reconcile.Volumes.Moves;

namespace Orchestrator.Reconcile.Volumes.Inventory;

/// <summary>The writes that hand a built-in volume to a claim.</summary>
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

    /// <summary>The volume as a claim that had none gets it.</summary>
    public static PersistentVolume OnBind(ClusterState state, PersistentVolumeClaim claim, PersistentVolume volume) =>
        !volume.IsBuiltIn() || volume.IsBoundTo(claim) ? volume
        // A survivor keeps its rank: a node that rejoins later may have a newer one.
        : volume.Annotation(VolumeAnnotations.Recovery) == VolumeAnnotations.AwaitsClaim
        && claim.Spec.VolumeName is null
            ? volume.WithAnnotation(VolumeAnnotations.Recovery, null)
        : volume
            .AsNewest(state, claim.Key, claim.Metadata.CreationTimestamp)
            .WithAnnotation(VolumeAnnotations.Ephemeral, null);

    /// <summary>Survivors that a claim does not get must not go to a later claim of its name.</summary>
    public static IEnumerable<Operation> PassOver(
        ClusterState state,
        PersistentVolumeClaim claim,
        PersistentVolume chosen
    ) =>
        from volume in state.All<PersistentVolume>(PersistentVolume.KindName)
        where volume.Annotation(VolumeAnnotations.Recovery) == VolumeAnnotations.AwaitsClaim
        where volume.Spec.ClaimRef?.Key == claim.Key && volume.Name != chosen.Name
        select new Update(volume.WithAnnotation(VolumeAnnotations.Recovery, VolumeAnnotations.Diverged));

    /// <summary>Keeps a volume for a claim, which gets it next, in place of any that it has.</summary>
    public static IReadOnlyList<Operation> Reserve(
        ClusterState state,
        KnownVolume known,
        ResourceKey claim,
        DateTimeOffset now,
        string uid,
        bool retain = false
    )
    {
        var volume = (known.Volume ?? Describe(known, uid))
            .AsNewest(state, claim, now)
            .WithAnnotation(VolumeAnnotations.Ephemeral, null)
            .WithAnnotation(VolumeAnnotations.AdoptedBy, state.Find(claim)?.Metadata.Uid);
        return Put(
            state,
            (retain ? volume.Retained() : volume).For(new() { Namespace = claim.Namespace, Name = claim.Name }),
            uid
        );
    }

    /// <summary>Completes one reservation for an existing claim; null if there is none.</summary>
    public static Plan? Adopt(ClusterState state) =>
        (
            from each in VolumeHold.Reservations(state)
            orderby each.Volume.DataGeneration()
            select new Plan(
                [.. Switch(state, each.Claim, each.Volume.AsNewest(state, each.Claim.Key, null), recovery: null)],
                $"{each.Claim.Key} adopts {each.Volume.Name}"
            )
        ).FirstOrDefault();

    /// <summary>Binds the claim to a stored volume and restarts its pods. The volume that it had is retained.</summary>
    /// <param name="recovery">The value of <see cref="VolumeAnnotations.Recovery"/> for that one.</param>
    internal static IEnumerable<Operation> Switch(
        ClusterState state,
        PersistentVolumeClaim claim,
        PersistentVolume volume,
        string? recovery
    )
    {
        var node = volume.NodeName();
        if (KnownVolume.BoundTo(state, claim.Key) is { } old && old.Name != volume.Name)
        {
            var isCopy = VolumeIdentity.Of(old).Lineage == VolumeIdentity.Of(volume).Lineage;
            // With a uid that no claim has, it counts as released.
            yield return new Update(
                old.For(ClaimReconciler.ReferenceTo(claim) with { Uid = old.Name })
                    .Retained()
                    .WithAnnotation(VolumeAnnotations.ReplacedBy, isCopy ? PlaceOf(volume) : null)
                    .WithAnnotation(VolumeAnnotations.Recovery, recovery)
            );
        }

        yield return new Update(volume.For(ClaimReconciler.ReferenceTo(claim)));
        yield return new Update(claim.On(volume.Name, node));
        yield return ClaimReconciler.BoundStatus(claim, volume);
        foreach (var pod in ClaimGroup.PodsOf(state, claim.Namespace, [claim.Name]))
        {
            if (
                pod.Spec.NodeName is { } on
                && !pod.IsBeingDeleted()
                && (on != node || pod.Status.PodIp is not null || claim.IsBound())
            )
                yield return new Delete(pod.Key, pod.Metadata.Uid);
        }
    }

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
        return volume
            .WithGeneration(identity?.Generation ?? 0)
            .WithAnnotation(VolumeAnnotations.Cluster, identity?.Cluster)
            .WithAnnotation(VolumeAnnotations.Lineage, identity?.Lineage)
            .WithAnnotation(VolumeAnnotations.ReplacedBy, identity?.Replaced == true ? identity.Successor : null)
            .WithAnnotation(VolumeAnnotations.AdoptedBy, null)
            .WithAnnotation(VolumeHold.Annotation, null)
            .WithAnnotation(SizedVolumes.ProvisionedBy, identity?.Sized == true ? SizedVolumes.Provisioner : null);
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

    internal static PersistentVolume Retained(this PersistentVolume volume) =>
        volume with
        {
            Spec = volume.Spec with { PersistentVolumeReclaimPolicy = ReclaimPolicy.Retain },
        };
}
