using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Registry;

/// <summary>Keeps a credential for previews from reading production's images, with their files, by running them in a preview.</summary>
sealed class PreviewImageAdmission : IAdmissionPlugin
{
    public WriteStep Validate(Draft draft, WriteStep write)
    {
        var (state, caller) = (draft.State, draft.Caller);
        if (
            write is not { Operation: Create or Update, Resource: { } resource }
            || PreviewNames.ApplicationOf(state, resource.Namespace) is not { } application
            || !Authorization.Allows(state, caller, PreviewRights.Edit(application))
        )
            return write;
        RegistryIndex index = new(state);
        var pullable = RegistryAccess.Pullable(state, caller);
        draft.Problems.AddRange(
            from image in ImageOwnership
                .UsedBy(resource, index)
                .Except(ImageOwnership.UsedBy(state.Find(resource.Key), index))
            where NamespaceImages.NamespaceOf(image.Repository) == application
            where pullable.AccessTo(image.Repository) is null
            select new WriteProblem(
                write.Index,
                "spec",
                $"image {image.Repository} is production's, which this credential may not read; have the preview build its own",
                ProblemKind.Forbidden
            )
            {
                Key = write.Key,
            }
        );
        return write;
    }
}
