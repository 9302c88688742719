using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile;

/// <summary>
/// A server without <see cref="ServerFeatures.ConfigDigests"/> expects another revision name after any change of a
/// ConfigMap or Secret, and would replace the pods once it leads. While the cluster has such a server, the revision of a
/// StatefulSet or DaemonSet gets that name and its pods are relabelled in place.
/// </summary>
static class RevisionRename
{
    /// <summary>Null when there is nothing to rename.</summary>
    public static Plan? Of(Resource owner, TemplateRevisions revisions, IEnumerable<Pod> pods, Ids ids)
    {
        if (owner.FollowsKubernetes())
            return ToCopy(revisions, pods);

        // The revision has to be stored as it should be first: it is copied, with its number and digest.
        if (revisions.Operations.Count > 0 || revisions.Content.HashForOlderServers() is not { } hash)
            return null;
        var (old, name) = (revisions.Update, $"{owner.Name}-{hash}");
        if (revisions.All.Any(each => each.Name == name))
            return null;

        var renamed = old with
        {
            Metadata = old.Metadata with { Name = name, Uid = ids.Uid(), ResourceVersion = null },
            Data = new RevisionData { Spec = new RevisionSpec { Template = revisions.Content.Versioned() } },
        };
        List<Operation> operations =
        [
            new Create(renamed),
            new Delete(old.Key, old.Metadata.Uid),
            .. pods.Where(pod => TemplateRevisions.NameOn(pod) == old.Name)
                .Select(pod => new Update(Relabelled(pod, name))),
        ];
        if (owner is StatefulSet set)
        {
            var current = set.Status.CurrentRevision == old.Name ? name : set.Status.CurrentRevision;
            operations.Add(
                new UpdateStatus(
                    set with
                    {
                        Status = set.Status with { CurrentRevision = current, UpdateRevision = name },
                    }
                )
            );
        }

        return new Plan(operations, $"renames {old.Name} to {name}, as servers of an older release expect");
    }

    /// <summary>A client's copy of the wanted revision has taken over. Its label still names the original.</summary>
    static Plan? ToCopy(TemplateRevisions revisions, IEnumerable<Pod> pods)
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
