using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.CustomResources;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Documents;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.CustomResources;

/// <summary>Validates a custom resource against its definition, in the version that its client wrote.</summary>
sealed class CustomObjectAdmission : IAdmissionPlugin
{
    // An object from the history has managed fields of its own, which may be of an earlier storage version.
    public WriteStep Mutate(Draft draft, WriteStep write) =>
        write is { IsRestored: true, Key: { } key } && draft.Registry.FindByStorageName(key.Kind)?.Custom is not null
            ? write with
            {
                IsWhole = true,
            }
            : write;

    public WriteStep Validate(Draft draft, WriteStep write)
    {
        if (
            write is not { Operation: not null, Resource: { } resource }
            || (resource is not Unstructured && SourceForm.SpecOf(resource) is null)
        )
            return write;
        var kind = draft.Registry.FindFor(resource);
        if (kind is null)
            Reject("apiVersion", $"no CustomResourceDefinition defines {resource.Kind} in {resource.ApiVersion}");
        if (kind?.Custom is not { } version)
            return write;

        var codec = new ObjectCodec(draft.Registry, kind);
        var live = write.Operation is Create ? null : draft.State.Find(resource.Key);
        var (document, before) = (codec.Present(resource), live is null ? null : codec.Present(live));
        var keepsStatus = version.HasStatus && write.Operation is not UpdateStatus;
        if (keepsStatus)
            document.Remove("status");
        if (keepsStatus && before?["status"] is { } status)
            document["status"] = status.DeepClone();
        foreach (var error in Check(version, document, before, write.Operation is UpdateStatus))
            Reject(error.Field, error.Message);

        if (live is null || before is null)
        {
            if (version.Definition is { IsTerminating: true, ExtendsBuiltIn: false })
                Reject("", "create not allowed while custom resource definition is terminating", ProblemKind.Forbidden);
            return WhileDefined(draft, write, version.Definition.Resource);
        }

        // A status can only be put beside a spec of its own version.
        if (write.Operation is UpdateStatus && live.ApiVersion == (kind.StoredAs ?? kind.ApiVersion))
            return write;
        if (keepsStatus)
            resource = resource.WithStatusOf(
                live.ApiVersion == resource.ApiVersion || version.Definition.ExtendsBuiltIn
                    ? live
                    : codec.Store(before, null)
            );
        var isChanged = document
            .Concat(before)
            .Any(each =>
                each.Key != "metadata"
                && !(each.Key == "status" && version.HasStatus)
                && !JsonValues.Equal(document[each.Key], before[each.Key])
            );
        var metadata = resource.Metadata with { Generation = live.Metadata.Generation + (isChanged ? 1 : 0) };
        return write with { Operation = new Update(resource with { Metadata = metadata }) { Verbatim = true } };

        void Reject(string path, string message, ProblemKind problem = ProblemKind.Invalid) =>
            draft.Problems.Add(new WriteProblem(write.Index, path, message, problem) { Key = write.Key });
    }

    static IEnumerable<ApiMachinery.Errors.FieldError> Check(
        CustomVersion version,
        JsonObject document,
        JsonObject? before,
        bool isStatusWrite
    )
    {
        var errors = new FieldErrorList();
        ValueValidation.CheckAll(
            errors,
            new(document, version.Structural, "") { Old = before, HasOld = before is not null }
        );
        if (version.Scale is { } scale)
        {
            foreach (var path in new[] { scale.Spec, scale.Status })
            {
                if (
                    document.Descendant(path) is { } replicas
                    && (ValueValidation.TypeOf(replicas) != "integer" || replicas.AsDouble() is < 0 or > int.MaxValue)
                )
                    errors.Invalid(path, replicas, "must be a non-negative 32-bit integer");
            }

            if (
                scale.Selector.Length > 0
                && document.Descendant(scale.Selector) is { } selector
                && selector.AsString() is null
            )
                errors.Invalid(scale.Selector, selector, "must be a string");
        }

        // A write of the status can't add a top-level field that has become required.
        return errors.All.Where(each =>
            !(isStatusWrite && each.Reason == "FieldValueRequired" && version.Structural.Required.Contains(each.Field))
        );
    }

    /// <summary>An object that is created while its definition is deleted would be left behind.</summary>
    static WriteStep WhileDefined(Draft draft, WriteStep create, Resource crd) =>
        draft.Steps.Exists(step => step.Operation is not null && step.Key == crd.Key)
            ? create
            : create with
            {
                Before = [.. create.Before, new Expect(crd.Key, crd.Metadata.Revision())],
            };
}
