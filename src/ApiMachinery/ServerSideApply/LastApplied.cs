using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.ApiMachinery.Registry;

namespace Orchestrator.ApiMachinery.ServerSideApply;

/// <summary>Lets kubectl switch between client-side and server-side apply, through its last-applied annotation.</summary>
static class LastApplied
{
    public const string Kubectl = "kubectl";

    const string Annotation = "kubectl.kubernetes.io/last-applied-configuration";

    /// <summary>What Kubernetes allows all annotations of an object together.</summary>
    const int MaxAnnotationBytes = 256 * 1024;

    /// <summary>The fields that still have the value of the last client-side apply. kubectl takes them without conflict.</summary>
    public static FieldSet UnchangedFields(JsonObject live, ResourceDefinition resource)
    {
        if (
            !JsonValues.TryParse(TextIn(live), out var last)
            || JsonValues.TextOf(JsonValues.Field(last, "apiVersion")) != resource.ApiVersion
            || AppliedConfiguration.Problems(last, resource.Schema).Any()
        )
            return FieldSet.Empty;
        var changes = FieldChanges.Between(last, live, resource.Schema);
        return StructuredMerge.FieldsOf(last, resource.Schema).Except(changes.Written).Except(changes.Removed);
    }

    /// <summary>Stores the configuration in the annotation if the object has one, or drops it if that is too large.</summary>
    public static void Refresh(JsonObject merged, JsonObject applied)
    {
        if (TextIn(merged).Length == 0 || AnnotationsOf(merged) is not { } annotations)
            return;
        var configuration = applied.DeepClone().AsObject();
        AnnotationsOf(configuration)?.Remove(Annotation);
        annotations[Annotation] = JsonValues.Canonical(configuration) + "\n";
        if (
            annotations.Sum(each => Encoding.UTF8.GetByteCount(each.Key + JsonValues.TextOf(each.Value)))
            > MaxAnnotationBytes
        )
            annotations.Remove(Annotation);
    }

    static string TextIn(JsonObject @object) => JsonValues.TextOf(AnnotationsOf(@object)?[Annotation]) ?? "";

    static JsonObject? AnnotationsOf(JsonObject @object) =>
        JsonValues.Field(@object["metadata"], "annotations") as JsonObject;
}
