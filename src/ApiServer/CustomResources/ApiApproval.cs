using Orchestrator.ApiMachinery.Registry;

namespace Orchestrator.ApiServer.CustomResources;

/// <summary>The groups of the Kubernetes project are protected: a CRD there must say where its API was approved.</summary>
static class ApiApproval
{
    public const string Annotation = "api-approved.kubernetes.io";

    public const string Approved = "ApprovedAnnotation",
        Unapproved = "UnapprovedAnnotation",
        Missing = "MissingAnnotation",
        Invalid = "InvalidAnnotation";

    public const string Rule =
        $"in a protected group, the annotation {Annotation} must be a URL or start with \"unapproved\"";

    /// <summary>The reason of its condition; null outside of those groups.</summary>
    public static string? Of(CustomDefinition crd) =>
        crd.Resource.Metadata.Annotations.GetValueOrDefault(Annotation, "") switch
        {
            _ when crd.Group.Split('.') is not [.., "k8s" or "kubernetes", "io"] => null,
            "" => Missing,
            var text when text.StartsWith("unapproved", StringComparison.Ordinal) => Unapproved,
            var text => Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Host.Length > 0 ? Approved : Invalid,
        };
}
