using System.Text.Json;
using Orchestrator.Model;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Deployments;

/// <summary>
/// <c>kubectl rollout undo</c> copies a ReplicaSet's template and annotations to its Deployment, including those that
/// this controller has added. They are removed again, so that it ends as <c>orch rollout undo</c> does.
/// </summary>
static class KubectlUndo
{
    /// <summary>Null if there is nothing to remove.</summary>
    public static Plan? CleanUp(ClusterState state, Deployment deployment, List<ReplicaSet> sets)
    {
        var (annotations, template) = (deployment.Metadata.Annotations, deployment.Spec.Template);
        var isMarked = template.Metadata.Annotations.ContainsKey(RolloutAnnotations.Content);
        if (!isMarked && !annotations.Keys.Any(UpstreamReplicaSets.IsProgress))
            return null;
        if (deployment.Metadata.DeletionTimestamp is not null)
            return null;

        var cleaned = deployment with
        {
            Metadata = deployment.Metadata with
            {
                Annotations = annotations.Where(each => !UpstreamReplicaSets.IsProgress(each.Key)).ToDictionary(),
            },
            Spec = deployment.Spec with
            {
                Template = Original(template, sets) ?? CanonicalTemplate.AsWritten(template),
            },
        };
        return new Plan([new Update(cleaned)], "removes what kubectl rollout undo copied from a ReplicaSet");
    }

    /// <summary>
    /// The stored template that kubectl has copied. The copy has the defaults that the API shows, which
    /// <c>orch</c> does not store, and would make another revision.
    /// </summary>
    static PodTemplate? Original(PodTemplate copy, List<ReplicaSet> sets)
    {
        if (sets.Exists(set => CanonicalTemplate.Same(set.Spec.Template, copy)))
            return null;
        var shown = JsonElement.Parse(ModelJson.EncodeDeclared(CanonicalTemplate.AsWritten(copy)));
        return sets.OrderByDescending(RolloutAnnotations.RevisionOf)
            .Select(set => CanonicalTemplate.AsWritten(set.Spec.Template))
            .FirstOrDefault(each => OnlyAddsDefaults(JsonElement.Parse(ModelJson.EncodeDeclared(each)), shown));
    }

    static bool OnlyAddsDefaults(JsonElement stored, JsonElement shown) =>
        (stored.ValueKind, shown.ValueKind) switch
        {
            (JsonValueKind.Object, JsonValueKind.Object) => stored
                .EnumerateObject()
                .All(field => shown.TryGetProperty(field.Name, out var value) && OnlyAddsDefaults(field.Value, value))
                && shown.EnumerateObject().All(field => stored.TryGetProperty(field.Name, out _) || IsDefault(field)),
            (JsonValueKind.Array, JsonValueKind.Array) => stored.GetArrayLength() == shown.GetArrayLength()
                && stored.EnumerateArray().Zip(shown.EnumerateArray(), OnlyAddsDefaults).All(same => same),
            _ => JsonElement.DeepEquals(stored, shown),
        };

    static bool IsDefault(JsonProperty field) =>
        (field.Name, field.Value.ToString())
            is
                ("securityContext" or "emptyDir", "{}")
                or
                ("schedulerName", "default-scheduler")
                or
                ("terminationMessagePath", "/dev/termination-log")
                or
                ("terminationMessagePolicy", "File")
                or
                ("imagePullPolicy", "Always" or "IfNotPresent");
}
