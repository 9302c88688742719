using Orchestrator.Manifests.Merging;
using Orchestrator.Model.Meta;

namespace Orchestrator.Manifests.Validation;

/// <summary>The rules that every write of an object has to keep, whichever API it comes through.</summary>
public static class ObjectRules
{
    public static IReadOnlyList<(string Path, string Message)> CheckCreate(Resource created, bool namespaced) =>
        ObjectValidation.Check(created, namespaced);

    /// <summary>A rule that the stored object breaks already does not block an update: it may predate the rule.</summary>
    public static IReadOnlyList<(string Path, string Message)> CheckUpdate(
        Resource updated,
        Resource live,
        bool namespaced
    )
    {
        var broken = ObjectValidation.Check(updated, namespaced);
        return
        [
            .. Apply.Fixed(updated, live),
            .. Apply.OfPod(updated, live),
            .. Apply.OfClaim(updated, live),
            .. NewFinalizers(updated, live),
            .. broken.Count == 0 ? [] : broken.Except(ObjectValidation.Check(live, namespaced)),
        ];
    }

    /// <summary>Of annotations that are meant for other ingress controllers.</summary>
    public static IEnumerable<(string Path, string Message)> Warnings(Resource resource) =>
        AnnotationWarnings.Of(resource);

    static IEnumerable<(string, string)> NewFinalizers(Resource updated, Resource live) =>
        live.Metadata.DeletionTimestamp is not null
        && updated.Metadata.Finalizers.Except(live.Metadata.Finalizers).Any()
            ? [("metadata.finalizers", "no new finalizers can be added while the object is being deleted")]
            : [];
}
