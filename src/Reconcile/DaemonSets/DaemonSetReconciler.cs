using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.DaemonSets;

/// <summary>Keeps one pod of a DaemonSet on each node that its template allows. Which node is in the pod's affinity; the scheduler binds it there. Source: Kubernetes, pkg/controller/daemon.</summary>
public static class DaemonSetReconciler
{
    /// <summary>No node gets a pod in place of one that has ended more often: a node that stays short of something evicts each at once.</summary>
    static readonly TimeSpan LeastLife = TimeSpan.FromMinutes(1);

    public static Plan Reconcile(ClusterState state, DaemonSet set, DateTimeOffset now, Ids ids)
    {
        var pods = state.ControlledBy<Pod>(Pod.KindName, set).ToList();
        var inUse = pods.Select(TemplateRevisions.NameOn).OfType<string>().ToHashSet(StringComparer.Ordinal);
        var revisions = TemplateRevisions.Of(state, set, set.Spec.Template, set.Spec.RevisionHistoryLimit, inUse, ids);
        if (RevisionRename.Of(revisions, pods) is { } rename) return rename;
        var byNode = pods.ToLookup(pod => NodeOf(pod) ?? "", StringComparer.Ordinal);
        var nodes = state.All<Node>(Node.KindName).Where(node => Fits(set, node, static taint => taint.Effect != TaintEffect.PreferNoSchedule)).ToList();
        var skipped = SkippedNodes.Of(state, set, nodes);
        nodes.RemoveAll(node => skipped.Names.Contains(node.Name));
        var keeping = state.All<Node>(Node.KindName).Where(node => Fits(set, node, static taint => taint.Effect == TaintEffect.NoExecute)).Select(node => node.Name).ToHashSet(StringComparer.Ordinal);
        var refusal = NewPods.Refusal(set.Spec.Template, Limits.Of(state, set.Namespace));
        List<Operation> operations = [.. revisions.Operations];
        var because = new List<string>();
        List<DateTimeOffset?> checks = [pods.NextAvailable(set.Spec.MinReadySeconds, now)];

        foreach (var pod in pods.Where(pod => !pod.IsBeingDeleted()))
        {
            if (pod.IsTerminal() && TemplateRevisions.NameOn(pod) == revisions.Update.Name && pod.Metadata.CreationTimestamp + LeastLife is { } due && due > now && !StoredTimes.IsFuture(due, now)) checks.Add(due);
            else if (pod.IsTerminal()) Remove(pod, $"has ended: {pod.Status.Reason ?? pod.Status.Phase.ToString()}");
            else if (NodeOf(pod) is not { } on || !keeping.Contains(on)) Remove(pod, "is on a node that it should not run on");
            else if (pod.Spec.NodeName is null && skipped.Names.Contains(on)) Remove(pod, "is for a node that can't run its image");
            else if (byNode[on].Any(other => Precedes(other, pod)))
                Remove(pod, "is a second pod of its revision on its node");
        }

        var rollout = new DaemonRollout(set, revisions.Update.Name, nodes, byNode, now);
        foreach (var pod in rollout.Old().Where(pod => !operations.Contains(new Delete(pod.Key, pod.Metadata.Uid))))
            Remove(pod, "is replaced by the current revision");
        foreach (var node in rollout.Bare())
        {
            if (refusal is null) operations.Add(new Create(New(node)));
            because.Add(refusal ?? $"creates a pod for {node.Name}");
        }

        var status = Observed(set, pods, nodes, byNode, revisions, now) with { Conditions = skipped.Update(set.Status.Conditions, now) };
        if (!ModelJson.Same(status, set.Status)) operations.Add(new UpdateStatus(set with { Status = status }));
        var next = checks.Min();
        return operations.Count == 0 && next is null ? Plan.Nothing : new Plan(operations, string.Join("; ", because), next);

        void Remove(Pod pod, string why)
        {
            operations.Add(new Delete(pod.Key, pod.Metadata.Uid));
            because.Add($"{pod.Name} {why}");
        }

        Pod New(Node node)
        {
            var template = revisions.Update.Data.Spec.Template.With((ControllerRevision.Label, revisions.Update.Name));
            return NewPods.Of(state, template with { Spec = DaemonPods.For(template.Spec, node.Name) }, set, $"{set.Name}-{ids.Ending()}", ids);
        }
    }

    /// <param name="counts">Which taints have to be tolerated.</param>
    static bool Fits(DaemonSet set, Node node, Func<Taint, bool> counts)
    {
        var spec = DaemonPods.For(set.Spec.Template.Spec, node.Name);
        return (spec.NodeName ?? node.Name) == node.Name
            && spec.NodeSelector.All(pair => node.Metadata.Labels.GetValueOrDefault(pair.Key) == pair.Value)
            && set.Spec.Template.Spec.Affinity?.NodeAffinity?.RequiredDuringSchedulingIgnoredDuringExecution is var required
            && (required is null || required.NodeSelectorTerms.Any(term => term.Matches(node.Name, node.Metadata.Labels)))
            && node.Taints().All(taint => !counts(taint) || spec.Tolerations.Any(toleration => toleration.Tolerates(taint)));
    }

    // Adoption can bring two of one revision together.
    static bool Precedes(Pod other, Pod pod) => !other.IsTerminal() && !other.IsBeingDeleted()
        && TemplateRevisions.NameOn(other) == TemplateRevisions.NameOn(pod)
        && (other.Metadata.CreationTimestamp, other.Key).CompareTo((pod.Metadata.CreationTimestamp, pod.Key)) < 0;

    static string? NodeOf(Pod pod) => pod.Spec.NodeName ?? DaemonPods.NodeOf(pod.Spec);

    static DaemonSetStatus Observed(DaemonSet set, List<Pod> pods, List<Node> nodes, ILookup<string, Pod> byNode, TemplateRevisions revisions, DateTimeOffset now)
    {
        var living = nodes.Select(node => byNode[node.Name].Where(pod => !pod.IsTerminal() && !pod.IsBeingDeleted()).ToList()).ToList();
        var available = living.Count(on => on.Exists(pod => pod.IsAvailable(set.Spec.MinReadySeconds, now)));
        return new DaemonSetStatus
        {
            DesiredNumberScheduled = nodes.Count,
            CurrentNumberScheduled = living.Count(on => on.Count > 0),
            NumberMisscheduled = pods.Where(pod => !pod.IsTerminal() && nodes.TrueForAll(node => node.Name != NodeOf(pod))).Select(NodeOf).Distinct().Count(),
            NumberReady = living.Count(on => on.Exists(pod => pod.IsReady())),
            NumberAvailable = available,
            NumberUnavailable = nodes.Count - available,
            UpdatedNumberScheduled = living.Count(on => on.Exists(pod => TemplateRevisions.NameOn(pod) == revisions.Update.Name)),
            ObservedGeneration = set.Metadata.Generation,
        };
    }
}
