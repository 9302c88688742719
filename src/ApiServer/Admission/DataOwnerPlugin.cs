using Orchestrator.ApiServer.Access;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;

namespace Orchestrator.ApiServer.Admission;

/// <summary>Guards the annotations of <see cref="DataOwners"/>. Only who may read all data can hand any over.</summary>
public sealed class DataOwnerPlugin : IAdmissionPlugin
{
    static readonly RequestAttributes Required = VolumeOperationPlugin.ReadData("");

    public WriteStep Mutate(Draft draft, WriteStep write) =>
        write.Operation switch
        {
            Create { Resource: Namespace home } when !write.IsRestored => write with
            {
                Operation = new Create(DataOwners.With(home, DataOwners.Owner, null)),
            },
            Create { Resource: VolumeRestore restore } => write with
            {
                Operation = new Create(
                    DataOwners.With(restore, DataOwners.AnyOwner, MayReadAll(draft) ? "true" : null)
                ),
            },
            _ => write,
        };

    public WriteStep Validate(Draft draft, WriteStep write)
    {
        if (write is not { Operation: Create or Update, Resource: Namespace home })
            return write;
        if (
            home.Annotation(DataOwners.Inherit) is { } grant
            && grant != draft.State.Find(home.Key)?.Annotation(DataOwners.Inherit)
        )
        {
            if (!MayReadAll(draft))
                Reject($"needs the right to {Required}", ProblemKind.Forbidden);
            else if (grant is not ("true" or "false"))
                Reject("must be true or false", ProblemKind.Invalid);
        }

        return write;

        void Reject(string problem, ProblemKind kind) =>
            draft.Problems.Add(
                new(write.Index, $"metadata.annotations.{DataOwners.Inherit}", problem, kind) { Key = home.Key }
            );
    }

    static bool MayReadAll(Draft draft) => Authorization.Allows(draft.State, draft.Caller, Required);
}
