using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Values;

namespace Orchestrator.ApiServer.Admission;

/// <summary>
/// Keeps external volumes what their nodes have mounted, lets their claims grow only where the class allows it, and
/// warns of settings that need a CSI driver and have none.
/// </summary>
sealed class ExternalStoragePlugin : IAdmissionPlugin
{
    static readonly ErrorMessage Immutable = ErrorCode.Immutable.With("can't be changed once the object exists");

    /// <summary>A rollback leaves a claim the size that its volume has grown to.</summary>
    public WriteStep Mutate(Draft draft, WriteStep write) =>
        write is { IsRestored: true, Operation: Update { Resource: PersistentVolumeClaim past } }
        && draft.State.Find(past.Key) is PersistentVolumeClaim live
        && ExternalStorage.VolumeOf(live, draft.State.Find) is not null
            ? write with
            {
                Operation = new Update(past with { Spec = past.Spec with { Resources = live.Spec.Resources } }),
            }
            : write;

    public WriteStep Validate(Draft draft, WriteStep write)
    {
        if (write is not { Operation: Create or Update, Resource: { } resource })
            return write;
        if (
            resource is not (PersistentVolume or PersistentVolumeClaim or StorageClass)
            && resource.Key.Kind != VolumeAttachment.StorageName
        )
            return write;
        var live = draft.State.Find(resource.Key);
        if (live is not null && write.Operation is Update)
            draft.Problems.AddRange(
                Problems(draft.State, resource, live)
                    .Select(each => new WriteProblem(write.Index, each.Path, each.Message, each.Kind)
                    {
                        Key = resource.Key,
                    })
            );

        // With the drivers and classes of the same request.
        var state = draft
            .Steps.Select(step => step.Resource)
            .OfType<Resource>()
            .Where(each => each is StorageClass || each.Key.Kind == CsiDriver.StorageName)
            .Aggregate(draft.State, (all, each) => all.With(each));
        return live is null ? write with { Warnings = [.. write.Warnings, .. Warnings(state, resource)] } : write;
    }

    static IEnumerable<(string Path, ErrorMessage Message, ProblemKind Kind)> Problems(
        ClusterState state,
        Resource after,
        Resource live
    )
    {
        switch (after, live)
        {
            case (PersistentVolume volume, PersistentVolume was):
                if (!Identity(volume).Equals(Identity(was)))
                    yield return (
                        "spec",
                        ErrorCode.Immutable.With($"its source and volumeMode {Immutable}"),
                        ProblemKind.Invalid
                    );
                break;
            case (PersistentVolumeClaim claim, PersistentVolumeClaim was)
                when ExternalStorage.VolumeOf(was, state.Find) is not null:
                if (claim.Spec.IsBlock() != was.Spec.IsBlock())
                    yield return ("spec.volumeMode", Immutable, ProblemKind.Invalid);
                if (claim.Spec.StorageClassName != was.Spec.StorageClassName)
                    yield return ("spec.storageClassName", Immutable, ProblemKind.Invalid);
                if (!claim.Spec.AccessModes.ToHashSet().SetEquals(was.Spec.AccessModes))
                    yield return ("spec.accessModes", Immutable, ProblemKind.Invalid);
                if (Resize(state, claim, was) is { } problem)
                    yield return ("spec.resources.requests.storage", problem.Message, problem.Kind);
                break;
            case (Unstructured, Unstructured) when !after.SameSpecAs(live):
                yield return ("spec", Immutable, ProblemKind.Invalid);
                break;
        }
    }

    // A request that has failed may be lowered again, down to just above what the volume has.
    static (string Message, ProblemKind Kind)? Resize(
        ClusterState state,
        PersistentVolumeClaim claim,
        PersistentVolumeClaim was
    )
    {
        var wanted = ExternalStorage.SizeOf(claim.Spec.Resources.Requests);
        var (before, has) = (
            ExternalStorage.SizeOf(was.Spec.Resources.Requests),
            ExternalStorage.SizeOf(was.Status.Capacity)
        );
        if (wanted < before && wanted <= has)
            return ($"can't be lowered: the volume has {has}, and volumes do not shrink", ProblemKind.Invalid);
        return wanted > before && VolumeChoice.ClassOf(state, claim)?.AllowsExpansion() != true
            ? (
                "can't be raised: only a claim whose StorageClass says allowVolumeExpansion: true can grow",
                ProblemKind.Forbidden
            )
            : null;
    }

    static (bool, object?) Identity(PersistentVolume volume) =>
        ExternalSource.Of(volume.Spec) switch
        {
            null => (false, null),
            CsiSource csi => (volume.Spec.IsBlock(), (csi.Driver, csi.Handle)),
            var other => (volume.Spec.IsBlock(), other),
        };

    static IEnumerable<string> Warnings(ClusterState state, Resource created)
    {
        if (created is StorageClass { Provisioner: not StorageClass.NoProvisioner } plain && !plain.IsExternal(state))
        {
            if (!plain.IsBuiltIn())
                yield return $"provisioner: no CSI driver {plain.Provisioner} is installed; until one is, claims of this "
                    + $"class wait. For directories of a node, use {Provisioners.Directory}";
            else if (plain.Parameters().Count > 0 || plain.ExtensionItems(ExternalStorage.MountOptionsField).Any())
                yield return "parameters and mountOptions have no effect on built-in volumes";
            else if (plain.VolumeBindingMode == VolumeBindingMode.Immediate)
                yield return "volumeBindingMode: Immediate does not hold for directories of a node; those claims are "
                    + "bound when their first pod is scheduled";
        }

        if (
            created is not PersistentVolumeClaim { Spec.VolumeName: null } claim
            || ExternalStorage.ExternalClassOf(state, claim) is not null
        )
            yield break;
        if (Provisioners.SourceProblem(claim) is { } problem)
            yield return $"the claim waits: {problem}";
        if (claim.Spec.ExtensionText(ExternalStorage.AttributesClassField) is not null)
            yield return "spec.volumeAttributesClassName: has no effect without the class of a CSI driver";
        if (claim.Spec.IsBlock() && VolumeChoice.Offered(state, claim).Count == 0)
            yield return "spec.volumeMode: Block needs the class of a CSI driver, or a PersistentVolume of that mode; "
                + "until then its pods wait";
    }
}
