using Orchestrator.ApiServer.Access;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Values;

namespace Orchestrator.ApiServer.Admission;

/// <summary>
/// The leader acts on moves, backups and restores with its own rights, so their authors must have the rights that it
/// uses for them. Also checks changes of a claim's size.
/// </summary>
public sealed class VolumeOperationPlugin : IAdmissionPlugin
{
    /// <summary>Who may exec in a namespace can read its volumes, and so may read their backups.</summary>
    public static RequestAttributes ReadData(string @namespace) =>
        new("create", "", "pods", @namespace, Subresource: "exec");

    public WriteStep Mutate(Draft draft, WriteStep write) =>
        write.Operation is Create { Resource: IVolumeOperation and Resource created }
            ? write with
            {
                Operation = new Create(created.WithoutStatus()),
            }
            : write;

    public WriteStep Validate(Draft draft, WriteStep write)
    {
        if (write is not { Operation: Create or Update, Resource: { } resource })
            return write;
        var live = draft.State.Find(resource.Key);
        if (resource is PersistentVolumeClaim claim && live is PersistentVolumeClaim before)
        {
            if (!write.IsRestored && ClaimChanges.Problem(draft.State, claim, before) is var (field, problem))
                Reject(draft, write, field, problem);
            return Resize(draft, write, claim, before);
        }

        if (
            resource is not (IVolumeOperation or VolumeBackupSchedule or BackupLocation)
            || live?.SameSpecAs(resource) == true
        )
            return write;

        foreach (var (path, right) in RightsFor(resource))
        {
            if (!Authorization.Allows(draft.State, draft.Caller, right))
                Reject(draft, write, path, $"needs the right to {right}", ProblemKind.Forbidden);
        }

        if (
            resource is VolumeRestore { Spec.Overwrite: false } restore
            && draft.State.Find(restore.ClaimKey()) is PersistentVolumeClaim { Spec.VolumeName: { } volume }
        )
            Reject(
                draft,
                write,
                "spec.overwrite",
                $"claim {restore.Spec.ClaimName} has the volume {volume}; set overwrite to replace it, or restore to a new claim"
            );
        return write;
    }

    static IEnumerable<(string Path, RequestAttributes Right)> RightsFor(Resource resource)
    {
        // It has nodes write to any path or address, and hands a Secret of any namespace to them.
        if (resource is BackupLocation)
            yield return ("spec", RequestAttributes.Everything);
        if (resource is VolumeBackup { Spec.Hooks: not null } or VolumeBackupSchedule { Spec.Hooks: not null })
            yield return ("spec.hooks", new("create", "", "pods", resource.Namespace, Subresource: "exec"));
        if (resource is VolumeRestore { Spec.SourceNamespace: { } source })
            yield return ("spec.sourceNamespace", ReadData(source));
        if (resource is VolumeMove or VolumeRestore)
        {
            yield return ("spec.claimName", new("update", "", "persistentvolumeclaims", resource.Namespace));
            yield return ("spec.claimName", new("delete", "", "pods", resource.Namespace));
        }
    }

    static WriteStep Resize(Draft draft, WriteStep write, PersistentVolumeClaim claim, PersistentVolumeClaim before)
    {
        const string Path = "spec.resources.requests.storage";
        if (
            claim.RequestedBytes() == before.RequestedBytes()
            || before.NodeName() is null
            || draft.State.Find<PersistentVolume>(PersistentVolume.KindName, "", before.Spec.VolumeName ?? "")
                is not { } volume
        )
            return write;
        if (volume.LimitBytes() is not (> 0 and var limit))
            return write with
            {
                Warnings =
                [
                    .. write.Warnings,
                    $"{Path}: volume {volume.Name} is a directory without a size limit, so its capacity stays as it is; "
                        + $"the StorageClass {SizedVolumes.ClassName} enforces sizes",
                ],
            };
        if (claim.RequestedBytes() < Math.Min(limit, before.RequestedBytes()))
            Reject(draft, write, Path, $"can't be lowered: the volume has {ByteSize.Text(limit)}, and does not shrink");
        return write;
    }

    static void Reject(
        Draft draft,
        WriteStep write,
        string path,
        string message,
        ProblemKind kind = ProblemKind.Invalid
    ) => draft.Problems.Add(new WriteProblem(write.Index, path, message, kind) { Key = write.Resource!.Key }); // a create or an update
}
