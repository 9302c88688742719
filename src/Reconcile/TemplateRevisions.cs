using System.Globalization;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile;

/// <summary>The templates that a StatefulSet or DaemonSet has had, as ControllerRevisions.</summary>
/// <param name="Update">The one of the present template.</param>
/// <param name="All">Those that are stored, the update among them once it is.</param>
/// <param name="Operations">What brings the store to it.</param>
sealed record TemplateRevisions(ControllerRevision Update, IReadOnlyList<ControllerRevision> All, IReadOnlyList<Operation> Operations, ContentRevision Content)
{
    const int DefaultHistoryLimit = 10;

    /// <param name="inUse">Names of revisions that pods are made of: they are kept.</param>
    public static TemplateRevisions Of(ClusterState state, Resource owner, PodTemplate template, int? historyLimit, IReadOnlySet<string> inUse, Ids ids)
    {
        var all = state.ControlledBy<ControllerRevision>(ControllerRevision.KindName, owner).OrderBy(each => each.Revision).ToList();
        var content = new ContentRevision(state, owner, template, all);
        var name = content.Name;
        var highest = all.Count == 0 ? 0 : all[^1].Revision;
        var operations = new List<Operation>();
        var expired = all.Where(each => each.Name != name && !inUse.Contains(each.Name)).Reverse().Skip(historyLimit ?? DefaultHistoryLimit).ToList();
        ControllerRevision? update = null;
        foreach (var stored in all.Except(expired))
        {
            var annotations = content.WithDigest(stored, stored.Metadata.Annotations);
            var number = stored.Name == name && stored.Revision < highest ? highest + 1 : stored.Revision; // gone back to: it is the newest again
            var next = stored with { Metadata = stored.Metadata with { Annotations = annotations }, Revision = number };
            if (number != stored.Revision || annotations != stored.Metadata.Annotations) operations.Add(new Update(next));
            if (stored.Name == name) update = next;
        }

        if (update is null)
        {
            update = New(owner, name, content, highest + 1, ids);
            operations.Add(new Create(update));
            all.Add(update);
        }

        operations.AddRange(expired.Select(old => new Delete(old.Key, old.Metadata.Uid)));
        return new TemplateRevisions(update, all, operations, content);
    }

    public PodTemplate TemplateOf(string? name) => (All.FirstOrDefault(each => each.Name == name) ?? Update).Data.Spec.Template;

    public static string? NameOn(Pod pod) => pod.Metadata.Labels.GetValueOrDefault(ControllerRevision.Label);

    static ControllerRevision New(Resource owner, string name, ContentRevision content, long number, Ids ids)
    {
        var template = content.Template;
        var notes = new Dictionary<string, string> { [RolloutAnnotations.Revision] = number.ToString(CultureInfo.InvariantCulture) };
        if (owner.Metadata.Annotations.TryGetValue(RolloutAnnotations.ChangeCause, out var cause)) notes[RolloutAnnotations.ChangeCause] = cause;
        var labelled = template.With((ControllerRevision.Label, name));
        return new ControllerRevision
        {
            Metadata = new ObjectMeta { Name = name, Namespace = owner.Namespace, Uid = ids.Uid(), Labels = labelled.Metadata.Labels, Annotations = content.WithNewDigest(notes), OwnerReferences = [Owners.ReferenceTo(owner)] },
            Data = new RevisionData { Spec = new RevisionSpec { Template = template } },
            Revision = number,
        };
    }
}
