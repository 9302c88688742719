using Orchestrator.ApiMachinery.CustomResources;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Admission;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.CustomResources;

/// <summary>Admits writes of CustomResourceDefinitions.</summary>
sealed class CrdAdmission : IAdmissionPlugin
{
    public WriteStep Validate(Draft draft, WriteStep write)
    {
        if (write is not { Key: { Kind: Crds.StorageName } key, Operation: Create or Update or Delete })
            return write;
        var live = draft.State.Find(key) is { } stored ? CustomDefinition.Of(stored) : null;
        if (write.Resource is null)
            return live is { IsTerminating: false, ExtendsBuiltIn: false } && IsServed(draft, live)
                ? WithCleanup(write, live, draft.Now)
                : write;

        var (crd, errors) = (CustomDefinition.Of(write.Resource), new FieldErrorList());
        if (live is null || !crd.Resource.SameSpecAs(live.Resource)) // one that was stored unchecked can still lose a finalizer
            write = AdmitSpec(errors, draft, write, crd, live);
        CheckApproval(errors, crd, live);
        draft.Problems.AddRange(
            errors.All.Select(each => new WriteProblem(write.Index, each.Field, each.Message) { Key = key })
        );
        return write;
    }

    static WriteStep AdmitSpec(
        FieldErrorList errors,
        Draft draft,
        WriteStep write,
        CustomDefinition crd,
        CustomDefinition? live
    )
    {
        var rules = new CrdValidation(errors);
        rules.CheckSpec(crd, draft.Registry);
        if (live is null || errors.All.Count > 0)
            return write;
        var isServed = IsServed(draft, live);
        if (isServed)
            rules.CheckUnchanged(crd, live);

        // In the same command, so that no object is ever stored in a version that is not listed.
        List<string> versions = [.. (isServed ? live.StoredVersions : []).Union([crd.Storage.Name])];
        rules.CheckStoredVersions(crd, versions);
        var updated = crd.Resource.WithStatusOf(
            CrdStatus.Carrying(live, CrdStatus.WithStoredVersions(live.Status, versions))
        );
        var metadata = updated.Metadata with { Generation = live.Resource.Metadata.Generation + 1 };
        return write with { Operation = new Update(updated with { Metadata = metadata }) { Verbatim = true } };
    }

    static void CheckApproval(FieldErrorList errors, CustomDefinition crd, CustomDefinition? live)
    {
        const string Path = $"metadata.annotations[{ApiApproval.Annotation}]";
        var approval = ApiApproval.Of(crd);
        if (live is not null && ApiApproval.Of(live) == approval)
            return;
        if (approval == ApiApproval.Missing)
            errors.Required(Path, ApiApproval.Rule);
        else if (approval == ApiApproval.Invalid)
            errors.Invalid(Path, crd.Resource.Metadata.Annotations[ApiApproval.Annotation], ApiApproval.Rule);
    }

    // By the state, because the draft's registry may have the request's own definitions.
    static bool IsServed(Draft draft, CustomDefinition live) =>
        NameClaim
            .Resolve(draft.State.All<Resource>(Crds.StorageName), draft.Registry)
            .Any(claim => claim.Definition == live && claim.IsServed);

    static WriteStep WithCleanup(WriteStep delete, CustomDefinition live, DateTimeOffset now)
    {
        // A propagation policy adds its finalizer by an update too, and only one of a revision can succeed.
        var earlier = delete.Before.OfType<Update>().FirstOrDefault(each => each.Resource.Key == live.Resource.Key);
        var held = Crds.WithCleanupFinalizer(earlier?.Resource ?? live.Resource)
            .WithStatusOf(CrdStatus.Carrying(live, CrdStatus.OfDeleted(live, now)));
        return delete with
        {
            Before = [.. delete.Before.Where(each => each != earlier), new Update(held) { Verbatim = true }],
        };
    }
}
