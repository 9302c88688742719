using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile;

/// <summary>Moves the pods of a StatefulSet or DaemonSet to a client's copy of their revision, without replacing them.</summary>
static class RevisionRename
{
    /// <summary>The copy's label still names the original. Null when there is nothing to rename.</summary>
    public static Plan? Of(TemplateRevisions revisions, IEnumerable<Pod> pods)
    {
        var copy = revisions.Update;
        if (
            copy.Metadata.Labels.GetValueOrDefault(ControllerRevision.Label, copy.Name) is var original
            && original == copy.Name
        )
            return null;
        var relabelling = PlanBatch.Combine(
            pods.Where(pod => TemplateRevisions.NameOn(pod) == original)
                .Select(pod => new Plan([new Update(Relabelled(pod, copy.Name))], $"{pod.Name} is of {copy.Name}")),
            DateTimeOffset.MinValue
        );
        return relabelling.IsEmpty || !CanonicalTemplate.Same(revisions.TemplateOf(original), copy.Data.Spec.Template)
            ? null
            : relabelling;
    }

    static Pod Relabelled(Pod pod, string revision) =>
        pod with
        {
            Metadata = pod.Metadata with
            {
                Labels = new Dictionary<string, string>(pod.Metadata.Labels) { [ControllerRevision.Label] = revision },
            },
        };
}
