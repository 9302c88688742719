using System.Globalization;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.Reconcile.ReplicaSets;

namespace Orchestrator.Reconcile.Deployments;

/// <summary>Brings a deployment's ReplicaSets to what its template and number of replicas ask for, one careful step at a time.</summary>
public static class DeploymentReconciler
{
    const int DefaultHistoryLimit = 10;

    public static Plan Reconcile(ClusterState state, Deployment deployment, DateTimeOffset now, Ids ids)
    {
        var sets = state.ControlledBy<ReplicaSet>(ReplicaSet.KindName, deployment).ToList();
        if (KubectlUndo.CleanUp(state, deployment, sets) is { } cleanUp) return cleanUp;
        var content = new ContentRevision(state, deployment, deployment.Spec.Template, sets);
        var hash = content.Hash;
        var revisions = Revisions.Of(state, deployment, sets, hash, now);
        var trial = Trial.Of(deployment, revisions, now);
        var rollout = trial?.Rollout(deployment, revisions.Others) ?? Rollout.Next(deployment, revisions.Target, revisions.Others, set => Runs(state, set));
        var observed = DeploymentObservation.Of(deployment, revisions, trial, now);
        if (deployment.Metadata.DeletionTimestamp is not null) return Counted(deployment, observed.Status with { Conditions = deployment.Status.Conditions });
        var operations = new List<Operation>();
        var because = new List<string>();

        if (revisions.Newest is null && !deployment.Spec.Paused)
        {
            operations.Add(new Create(UpstreamReplicaSets.Present(state, deployment, NewSet(deployment, content, revisions.Number, rollout.New, trial, ids), isNewest: true)));
            because.Add($"new template: {deployment.Name}-{hash} with {rollout.New} replicas, revision {revisions.Number}");
        }

        foreach (var set in sets)
        {
            var replicas = set == revisions.Target ? rollout.New : rollout.Old[set.Name];
            var next = set with
            {
                Metadata = set.Metadata with
                {
                    Labels = Labels(set),
                    Annotations = content.WithDigest(set, Notes(state, deployment, revisions, set, trial, observed.IsComplete, now)),
                },
                Spec = set.Spec with { Replicas = replicas, MinReadySeconds = deployment.Spec.MinReadySeconds },
            };
            next = UpstreamReplicaSets.Present(state, deployment, next, set == revisions.Newest);
            if (observed.IsComplete && IsForgotten(deployment, revisions, set))
            {
                operations.Add(new Delete(set.Key, set.Metadata.Uid));
                because.Add($"{set.Name} exceeds the revision history limit");
                continue;
            }

            if (ModelJson.Same(next, set)) continue;
            operations.Add(new Update(next));
            if (set == revisions.Newest && trial is not null && Canary.StepOf(set) != trial.Step) because.Add($"canary {set.Name}: {trial.Percent} % of the requests, step {trial.Step} of {trial.Steps}");
            if (set.Spec.Replicas != replicas) because.Add($"{set.Name}: {set.Spec.Replicas ?? 1} -> {replicas} replicas");
            if (next.Metadata.Annotations.ContainsKey(RolloutAnnotations.Failed) && !set.Metadata.Annotations.ContainsKey(RolloutAnnotations.Failed))
                because.Add($"{set.Name} has failed ({revisions.Failure}), {revisions.Target!.Name} replaces it"); // a set is marked only when there is one
        }

        if (!RolloutAnnotations.RollsOnConfigChange(deployment)) operations.AddRange(sets.SelectMany(set => KeptConfigMaps.Unpinned(state, set)));
        else if (revisions.Newest is { } newest)
        {
            if (content.IsCurrent(newest)) operations.AddRange(KeptConfigMaps.Made(state, newest, ids));
            if (observed.IsComplete)
                operations.AddRange(from set in revisions.Others where set != revisions.Fallback from dropped in KeptConfigMaps.Dropped(state, set) where !Runs(state, set) select dropped);
        }

        var numbered = deployment.Spec.Paused && revisions.Newest is null ? deployment : deployment with { Metadata = deployment.Metadata with { Annotations = Numbered(deployment, revisions.Number) } };
        var renumbers = !ModelJson.Same(numbered.Metadata, deployment.Metadata);
        if (renumbers) operations.Add(new Update(numbered));

        // An update in the same command has been compared already, and has made a revision that nobody knows yet.
        var observedOn = renumbers ? deployment.Metadata with { ResourceVersion = null } : deployment.Metadata;
        if (!ModelJson.Same(observed.Status, deployment.Status)) operations.Add(new UpdateStatus(deployment with { Status = observed.Status, Metadata = observedOn }));
        var nextCheck = new[] { trial?.Next, observed.NextCheck }.Where(time => time > now).Min();
        return operations.Count == 0 && nextCheck is null ? Plan.Nothing : new Plan(operations, string.Join("; ", because), nextCheck);
    }

    // No rollout begins or progresses in a deleted Deployment, so only its numbers change.
    static Plan Counted(Deployment deployment, DeploymentStatus status) => ModelJson.Same(status, deployment.Status) ? Plan.Nothing : new Plan([new UpdateStatus(deployment with { Status = status })]);

    /// <summary>Whether a pod of the set may still run, also one that was asked to go. Those evicted from a lost node are not waited for.</summary>
    static bool Runs(ClusterState state, ReplicaSet set) => state.ControlledBy<Pod>(Pod.KindName, set)
        .Any(pod => NodeFailurePolicy.BlocksRecreate(state, pod));

    // An upgrade of release 0.1 may have left another hash in it.
    static IReadOnlyDictionary<string, string> Labels(ReplicaSet set) =>
        TemplateHash.On(set) is { } hash ? TemplateHash.With(set.Metadata.Labels, hash) : set.Metadata.Labels;

    static Dictionary<string, string> Numbered(Deployment deployment, long number) =>
        new(deployment.Metadata.Annotations) { [RolloutAnnotations.Revision] = number.ToString(CultureInfo.InvariantCulture) };

    /// <summary>What stands on a ReplicaSet: its revision, why it was made, whether it was complete once, whether it has failed.</summary>
    static IReadOnlyDictionary<string, string> Notes(ClusterState state, Deployment deployment, Revisions revisions, ReplicaSet set, Trial? trial, bool complete, DateTimeOffset now)
    {
        var notes = new Dictionary<string, string>(set.Metadata.Annotations);
        if (set != revisions.Newest)
        {
            notes.Remove(RolloutAnnotations.Failed);
            notes.Remove(RolloutAnnotations.FailureDetail);
            Trial.Forget(notes);
            if (!notes.ContainsKey(RolloutAnnotations.Images) && PinnedImages.Note(state, deployment, set) is { } images) return new Dictionary<string, string>(notes) { [RolloutAnnotations.Images] = images };
            return notes.Count == set.Metadata.Annotations.Count ? set.Metadata.Annotations : notes;
        }

        notes.Remove(RolloutAnnotations.Images);
        notes[RolloutAnnotations.Revision] = revisions.Number.ToString(CultureInfo.InvariantCulture);
        if (deployment.Metadata.Annotations.TryGetValue(RolloutAnnotations.ChangeCause, out var cause)) notes[RolloutAnnotations.ChangeCause] = cause;
        if (revisions.IsRolledBack) notes[RolloutAnnotations.Failed] = revisions.Failure!; // a rollback has a cause
        else if (notes.Remove(RolloutAnnotations.Failed)) notes.Remove(RolloutAnnotations.FailureDetail);
        if (!deployment.Spec.Paused) Trial.Note(notes, trial);
        if (complete && deployment.Spec.Replicas != 0) notes.TryAdd(RolloutAnnotations.Completed, now.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture));
        return notes;
    }

    static ReplicaSet NewSet(Deployment deployment, ContentRevision content, long revision, int replicas, Trial? trial, Ids ids)
    {
        var (template, hash) = (content.Template, content.Hash);
        var notes = new Dictionary<string, string> { [RolloutAnnotations.Revision] = revision.ToString(CultureInfo.InvariantCulture) };
        if (deployment.Metadata.Annotations.TryGetValue(RolloutAnnotations.ChangeCause, out var cause)) notes[RolloutAnnotations.ChangeCause] = cause;
        Trial.Note(notes, trial);
        return new ReplicaSet
        {
            Metadata = new ObjectMeta
            {
                Name = $"{deployment.Name}-{hash}",
                Namespace = deployment.Namespace,
                Uid = ids.Uid(),
                Labels = TemplateHash.With(template.Metadata.Labels, hash),
                Annotations = content.WithNewDigest(notes),
                OwnerReferences = [Owners.ReferenceTo(deployment)],
                Behavior = deployment.Metadata.Behavior,
            },
            Spec = new ReplicaSetSpec
            {
                Replicas = replicas,
                MinReadySeconds = deployment.Spec.MinReadySeconds,
                Selector = new LabelSelector
                {
                    MatchLabels = TemplateHash.With(deployment.Spec.Selector.MatchLabels, hash),
                    MatchExpressions = deployment.Spec.Selector.MatchExpressions,
                },
                Template = TemplateHash.Labelled(template, hash),
            },
        };
    }

    static bool IsForgotten(Deployment deployment, Revisions revisions, ReplicaSet set) => revisions.Others
        .Where(each => each != revisions.Newest && each != revisions.Fallback && each.Spec.Replicas == 0 && each.Status.Replicas == 0)
        .OrderByDescending(RolloutAnnotations.RevisionOf)
        .Skip(deployment.Spec.RevisionHistoryLimit ?? DefaultHistoryLimit)
        .Contains(set);
}
