using Orchestrator.ApiMachinery.Registry;

namespace Orchestrator.ApiMachinery.ServerSideApply;

/// <summary>The fields that a writer does not come to own.</summary>
static class UntrackedFields
{
    static readonly FieldSet Status = FieldSet.OfPaths("status");
    static readonly FieldSet Spec = FieldSet.OfPaths("spec");
    static readonly FieldSet SpecAndMetadata = FieldSet.OfPaths("spec", "metadata");

    static readonly Dictionary<(string Resource, string Subresource), FieldSet> Exceptions = new()
    {
        [("pods", "status")] = FieldSet.OfPaths("spec", "metadata.deletionTimestamp", "metadata.ownerReferences"),
        [("deployments.apps", "status")] = FieldSet.OfPaths("spec", "metadata.labels"),
        [("certificatesigningrequests.certificates.k8s.io", "")] = FieldSet.OfPaths("spec", "status"),
        [("certificatesigningrequests.certificates.k8s.io", "status")] = FieldSet.OfPaths("spec", "status.conditions"),
        [("certificatesigningrequests.certificates.k8s.io", "approval")] = FieldSet.OfPaths(
            "spec",
            "status.certificate"
        ),
        [("apiservices.apiregistration.k8s.io", "status")] = SpecAndMetadata,
        [("customresourcedefinitions.apiextensions.k8s.io", "status")] = SpecAndMetadata,
        [("flowschemas.flowcontrol.apiserver.k8s.io", "status")] = SpecAndMetadata,
        [("prioritylevelconfigurations.flowcontrol.apiserver.k8s.io", "status")] = SpecAndMetadata,
        [("servicecidrs.networking.k8s.io", "")] = FieldSet.Empty,
        [("servicecidrs.networking.k8s.io", "status")] = FieldSet.Empty,
        [("validatingadmissionpolicies.admissionregistration.k8s.io", "status")] = SpecAndMetadata,
        [("volumeattachments.storage.k8s.io", "status")] = SpecAndMetadata,
    };

    /// <summary>The identity of an object and what the server sets. The fields below <c>metadata</c> are tracked.</summary>
    public static FieldSet Identity { get; } =
        FieldSet.OfPaths(
            "apiVersion",
            "kind",
            "metadata",
            "metadata.name",
            "metadata.namespace",
            "metadata.uid",
            "metadata.resourceVersion",
            "metadata.generation",
            "metadata.creationTimestamp",
            "metadata.selfLink",
            "metadata.managedFields"
        );

    /// <summary>The subtrees that a write to this subresource cannot change, because the server resets them.</summary>
    public static FieldSet Reset(ResourceDefinition resource, string subresource)
    {
        if (Exceptions.TryGetValue((resource.GroupResource, subresource), out var fields))
            return fields;
        if (subresource == "status")
            return Spec;
        return resource.FindSubresource("status") is null ? FieldSet.Empty : Status;
    }
}
