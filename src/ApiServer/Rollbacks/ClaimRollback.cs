using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Volumes;
using Orchestrator.Reconcile.Volumes.Inventory;
using Orchestrator.Reconcile.Volumes.Moves;

namespace Orchestrator.ApiServer.Rollbacks;

/// <summary>
/// Finds the data for the claims of one rollback. A claim gets the newest volume of the data that it had then, wherever
/// that has moved since. Pure.
/// </summary>
sealed class ClaimRollback(ClusterState then, ClusterState now, DateTimeOffset time, Func<string> newUid)
{
    readonly Lazy<List<KnownVolume>> _volumes = new(() => [.. KnownVolume.All(now)]);
    readonly HashSet<string> _reserved = [];

    /// <summary>Writes of PersistentVolumes. They need no right of the user's, since no data leaves its namespace.</summary>
    public List<Operation> Reservations { get; } = [];

    public List<string> Effects { get; } = [];

    /// <summary>The claims that get another volume.</summary>
    public HashSet<ResourceKey> Switched { get; } = [];

    /// <summary>Whether it is a deleted claim that its StatefulSet or operator would create again, empty.</summary>
    public bool ComesWithItsOwner(Resource resource, Func<Resource, bool> wanted) =>
        resource is PersistentVolumeClaim claim
        && now.Find(claim.Key) is null
        && claim.Metadata.Controller()?.Kind != Model.Pods.Pod.KindName
        && (
            wanted(claim)
            || then.In<StatefulSet>(StatefulSet.KindName, claim.Namespace).Any(set => wanted(set) && IsOf(set, claim))
        );

    /// <returns>The claim to roll back to.</returns>
    public PersistentVolumeClaim Resolve(PersistentVolumeClaim past, PersistentVolumeClaim? live)
    {
        var had = VolumeSwitch.Find(then, past.Spec.VolumeName);
        var present = KnownVolume.BoundTo(now, past.Key);
        if (live is not null && present?.LimitBytes() > past.RequestedBytes()) // a volume does not shrink
            past = past with { Spec = past.Spec with { Resources = live.Spec.Resources } };
        if (had?.IsBuiltIn() == false)
            return past.IsBound() && live?.IsBound() != true ? ResolveOther(past) : past;
        if (had?.Spec.ClaimRef?.Key != past.Key || !WasOwn(had, past)) // it only asked for that one
            had = null;

        var lineage = had is null ? past.Metadata.Uid : VolumeIdentity.Of(had).Lineage;
        if (live?.IsBound() == true && (present is null || Continues(present, past, lineage)))
            return past;
        var newest = Newest(past, lineage);
        if (newest is null && had is null && !past.IsBound())
            return past;
        var problem = newest is null ? $"volume {past.Spec.VolumeName} was deleted for good" : Problem(newest, live);
        return problem is null ? Reserve(past, newest!, present) : Lose(past, present, problem); // else there is a problem
    }

    bool WasOwn(PersistentVolume volume, PersistentVolumeClaim past) =>
        volume.IsBoundTo(past)
        || volume.Spec.ClaimRef?.Uid is null
        || DataOwners.Owns(then, past.Namespace, volume.Annotation(DataOwners.Owner));

    // Moves and restores of an earlier release recorded no lineage.
    static bool Continues(PersistentVolume volume, PersistentVolumeClaim past, string? lineage) =>
        VolumeIdentity.Of(volume).Lineage == lineage
        || (volume.Annotation(VolumeAnnotations.Generation) is null && volume.IsBoundTo(past));

    KnownVolume? Newest(PersistentVolumeClaim past, string? lineage)
    {
        var own = _volumes.Value.FindAll(each =>
            each.Identity is { } identity
            && (identity.Namespace == past.Namespace || each.Volume is { Spec.ClaimRef: null })
            && each.StateIn(now) is not (VolumeState.Foreign or VolumeState.Copying)
        );
        var same = own.FindAll(each =>
            each.Volume is { } volume ? Continues(volume, past, lineage) : each.Identity?.Lineage == lineage
        );
        return (same.Count > 0 ? same : own.FindAll(WasItsLast)).MaxBy(each =>
            (each.Identity?.Generation, each.Volume is not null)
        );

        // It had no volume yet, or an earlier release moved it and recorded no lineage.
        bool WasItsLast(KnownVolume volume) =>
            volume.Identity?.ClaimUid == past.Metadata.Uid
            && volume.StateIn(now) is not (VolumeState.Bound or VolumeState.Missing)
            && (!past.IsBound() || PersistentVolume.ProvisionedPrefix + volume.Identity?.Lineage == volume.Name);
    }

    string? Problem(KnownVolume volume, PersistentVolumeClaim? live) =>
        volume.Identity is { Replaced: true } old ? $"{old.Successor} is gone, and {volume.Place} is an older copy"
        : volume.WhyUnavailable(now, time) is { } why ? $"{volume.Place} {why}"
        : volume.Volume is null && VolumeSwitch.Find(now, volume.Name) is not null
            ? $"{volume.Place} has the name of a volume on another node"
        : !_reserved.Add(volume.Name) ? $"{volume.Place} goes to another claim"
        : null;

    PersistentVolumeClaim Reserve(PersistentVolumeClaim past, KnownVolume volume, PersistentVolume? present)
    {
        var wasRetained =
            VolumeSwitch.Find(then, past.Spec.VolumeName)?.Spec.PersistentVolumeReclaimPolicy == ReclaimPolicy.Retain;
        Reservations.AddRange(
            ClaimMachine.Apply(now, past.Key, new ClaimEvent.Reserve(volume, time, newUid(), wasRetained)).Writes
        );
        Switched.Add(past.Key);
        Effects.Add(
            $"claim {past.Namespace}/{past.Name} gets {volume.Place}"
                + (volume.StateIn(now) == VolumeState.Trash ? " from the trash" : "")
                + ", with its latest files"
                + (
                    present is null
                        ? ""
                        : $"; its pods restart, and its present volume {present.Name} is kept as Released"
                )
        );
        Effects.AddRange(
            from pod in present is null ? [] : ClaimGroup.PodsOf(now, past.Namespace, [past.Name])
            where pod.Metadata.Controller() is null && then.Find(pod.Key) is not null
            select $"pod {pod.Name} has no controller and is deleted for that; roll back once more to recreate it"
        );
        return Marked(past.On(volume.Name, null), null);
    }

    PersistentVolumeClaim Lose(PersistentVolumeClaim past, PersistentVolume? present, string problem)
    {
        Warn(
            past,
            problem,
            present is null
                ? $"Its pods wait for `orch volume restore` or `orch volume adopt`. {ClaimGate.HowToStartEmpty(past)}"
                : $"It keeps its present volume {present.Name}"
        );
        return present is null ? Marked(past.On(null, null), problem) : past;
    }

    /// <summary>A local, hostPath or external volume is found by its name.</summary>
    PersistentVolumeClaim ResolveOther(PersistentVolumeClaim past)
    {
        if (
            VolumeSwitch.Find(now, past.Spec.VolumeName) is { } volume
            && (volume.IsStatic() || volume.Spec.PersistentVolumeReclaimPolicy != ReclaimPolicy.Delete)
        )
            return past.Unbound();
        var problem = $"volume {past.Spec.VolumeName} was deleted";
        if (VolumeChoice.CanBeProvisioned(now, past))
            return Lose(past, null, problem);
        Warn(past, problem, "It gets another volume");
        return past.On(null, null);
    }

    void Warn(PersistentVolumeClaim claim, string problem, string outcome) =>
        Effects.Add(
            $"{VolumeAnnotations.DataWarning}claim {claim.Namespace}/{claim.Name} can't get its data back: {problem}. {outcome}"
        );

    static PersistentVolumeClaim Marked(PersistentVolumeClaim claim, string? lost)
    {
        var annotations = claim
            .Metadata.Annotations.Where(each =>
                each.Key is not (VolumeAnnotations.DataLost or VolumeAnnotations.StartEmpty)
            )
            .ToDictionary();
        if (lost is not null)
            annotations[VolumeAnnotations.DataLost] = lost;
        return claim with { Metadata = claim.Metadata with { Annotations = annotations } };
    }

    static bool IsOf(StatefulSet set, PersistentVolumeClaim claim) =>
        set.Spec.VolumeClaimTemplates.Any(template =>
            claim.Name.TrimEnd([.. "0123456789"]) == $"{template.Metadata.Name}-{set.Name}-"
        );
}
