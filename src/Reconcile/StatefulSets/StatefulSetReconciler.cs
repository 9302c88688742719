using System.Globalization;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.StatefulSets;

/// <summary>
/// Keeps the numbered pods of a StatefulSet. A pod is made only when the store has none of its name, and the store forgets one only when its node has said that it stopped or must have stopped it: so
/// there is at most one of each at any time. Source: Kubernetes, "StatefulSet basics" and pkg/controller/statefulset.
/// </summary>
public static class StatefulSetReconciler
{
    public static Plan Reconcile(ClusterState state, StatefulSet set, DateTimeOffset now, Ids ids)
    {
        var pods = state.ControlledBy<Pod>(Pod.KindName, set).ToDictionary(pod => pod.Name, StringComparer.Ordinal);
        var inUse = pods.Values.Select(TemplateRevisions.NameOn).Append(set.Status.CurrentRevision).OfType<string>().ToHashSet(StringComparer.Ordinal);
        var revisions = TemplateRevisions.Of(state, set, set.Spec.Template, set.Spec.RevisionHistoryLimit, inUse, ids);
        if (RevisionRename.Of(revisions, pods.Values) is { } rename) return rename;
        var claims = new SetClaims(state, set);
        var step = new Step(state, set, pods, claims, revisions, now, ids);
        step.Decide();
        var status = Observed(set, pods.Values, revisions, now) with { Conditions = set.Status.Conditions.WithCreateFailure(step.Pending.Refusal, now) };
        List<Operation> operations = [.. revisions.Operations, .. claims.Ownership(pods.Keys.Order(StringComparer.Ordinal)), .. step.Operations];
        if (!ModelJson.Same(status, set.Status)) operations.Add(new UpdateStatus(set with { Status = status }));
        var next = new[] { pods.Values.NextAvailable(set.Spec.MinReadySeconds, now), step.NextCheck }.Where(time => time > now).Min();
        return operations.Count == 0 && next is null ? Plan.Nothing : new Plan(operations, string.Join("; ", step.Because), next);
    }

    /// <summary>
    /// The set whose pod would have the name of a pod that it does not control; null if there is none.
    /// </summary>
    internal static StatefulSet? WaitingFor(ClusterState state, Pod pod) =>
        pod.Name.LastIndexOf('-') is > 0 and var end
        && state.Find<StatefulSet>(StatefulSet.KindName, pod.Namespace, pod.Name[..end]) is { } set
        && !pod.IsControlledBy(set) ? set : null;

    static StatefulSetStatus Observed(StatefulSet set, IReadOnlyCollection<Pod> pods, TemplateRevisions revisions, DateTimeOffset now)
    {
        var living = pods.Where(pod => !pod.IsTerminal()).ToList();
        var current = set.Status.CurrentRevision ?? revisions.Update.Name;
        var updated = living.Count(pod => TemplateRevisions.NameOn(pod) == revisions.Update.Name && !pod.IsBeingDeleted());
        var ready = living.Count(pod => pod.IsReady() && !pod.IsBeingDeleted());
        var wanted = set.Spec.Replicas ?? 1;
        if (updated == wanted && living.Count == wanted && ready == wanted) current = revisions.Update.Name;
        return new StatefulSetStatus
        {
            Replicas = living.Count,
            ReadyReplicas = ready,
            AvailableReplicas = living.Count(pod => pod.IsAvailable(set.Spec.MinReadySeconds, now)),
            CurrentReplicas = living.Count(pod => TemplateRevisions.NameOn(pod) == current && !pod.IsBeingDeleted()),
            UpdatedReplicas = updated,
            CurrentRevision = current,
            UpdateRevision = revisions.Update.Name,
            ObservedGeneration = set.Metadata.Generation,
        };
    }

    /// <summary>What is done next: make, then take away, then renew; each only when there is nothing to do of the one before.</summary>
    sealed class Step(ClusterState state, StatefulSet set, IReadOnlyDictionary<string, Pod> pods, SetClaims claims, TemplateRevisions revisions, DateTimeOffset now, Ids ids)
    {
        /// <summary>Steps taken together, so that one command stays small.</summary>
        const int BatchSize = 250;

        /// <summary>How long a pod of an earlier revision is waited for that was ready before.</summary>
        static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

        readonly int _start = set.Spec.Ordinals?.Start ?? 0;
        readonly bool _ordered = set.Spec.PodManagementPolicy == PodManagementPolicy.OrderedReady;

        public List<Operation> Operations { get; } = [];

        public List<string> Because { get; } = [];

        /// <summary>Counted by ordinal, so that a low one is replaced however many higher ones wait.</summary>
        public PendingPods Pending { get; } = new(state, set, set.Spec.Template);

        /// <summary>When a pod is given up that is waited for now.</summary>
        public DateTimeOffset? NextCheck { get; private set; }

        public void Decide()
        {
            var end = _start + (set.Spec.Replicas ?? 1);
            if (NewPods.Refusal(set.Spec.Template, Limits.Of(state, set.Namespace)) is { } refusal)
            {
                Because.Add(refusal);
                return;
            }

            for (var ordinal = _start; ordinal < end; ordinal++)
            {
                if (pods.TryGetValue($"{set.Name}-{ordinal}", out var existing)) Pending.Add(existing);
                else if (Pending.Reserve(1) == 0) return;
                if ((!Make(ordinal) && _ordered) || Operations.Count >= BatchSize) return;
            }

            foreach (var pod in pods.Values.Where(pod => OrdinalOf(pod) is var ordinal && (ordinal < _start || ordinal >= end)).OrderByDescending(OrdinalOf))
            {
                if (_ordered && AwaitsPredecessor(pod)) return;
                Operations.AddRange(claims.ScaledAway(pod.Name));
                Remove(pod, "exceeds the replica count");
                if (_ordered || Operations.Count >= BatchSize) return;
            }

            if (Operations.Count == 0 && set.Spec.UpdateStrategy.Type == UpdateStrategyType.RollingUpdate) Renew(end);
        }

        // An unavailable pod is scaled in only if it is the first unavailable one, or of an abandoned revision that never worked.
        bool AwaitsPredecessor(Pod surplus) => !surplus.IsTerminal()
            && (surplus.HasBeenReady() || TemplateRevisions.NameOn(surplus) == revisions.Update.Name)
            && !surplus.IsAvailable(set.Spec.MinReadySeconds, now)
            && pods.Values.Any(pod => OrdinalOf(pod) < OrdinalOf(surplus) && !pod.IsTerminal()
                && !pod.IsAvailable(set.Spec.MinReadySeconds, now));

        /// <summary>True when the pod of this number is there and available.</summary>
        bool Make(int ordinal)
        {
            var name = $"{set.Name}-{ordinal}";
            if (!pods.TryGetValue(name, out var pod) && claims.AreCondemned(name)) return false;
            if (pod?.Spec.NodeName is null) Operations.AddRange(claims.Missing(name, ids)); // also for one that waits: its claim may have gone meanwhile
            if (pod is null && state.Find<Pod>(Pod.KindName, set.Namespace, name) is { } other
                && !Adoption.WouldAdopt(set, other))
            {
                Because.Add($"waits for {name}, which it does not control, to be deleted");
                return false;
            }

            if (pod is null)
            {
                Operations.Add(new Create(New(name, ordinal)));
                Because.Add($"creates {name}");
                return false;
            }

            if (pod.IsBeingDeleted()) return false;
            if (pod.IsTerminal() && StillRuns(pod)) return false; // one that is evicted has failed before its containers end
            if (pod.IsTerminal()) Remove(pod, $"has ended: {pod.Status.Reason ?? pod.Status.Phase.ToString()}");
            else if (Eviction.IsAsked(pod) || pod.IsAvailable(set.Spec.MinReadySeconds, now)) return true;
            else if (set.Spec.UpdateStrategy.Type == UpdateStrategyType.RollingUpdate && !pod.IsReady() && TemplateRevisions.NameOn(pod) is var revision && revision != RevisionFor(ordinal) && IsHopeless(pod, revision))
                Remove(pod, "is of another revision and not ready: it is replaced without waiting");
            return false;
        }

        // One that served a moment ago will again, also after a crash. Its peers may just be looking for a new leader, and the new revision may be a bad one: either could cost them their majority.
        bool IsHopeless(Pod pod, string? revision)
        {
            if (revision != set.Status.CurrentRevision || !pod.HasBeenReady()) return true;
            var end = (pod.Status.Conditions.Find(PodConditions.Ready)?.LastTransitionTime ?? now) + Patience;
            if (end > now && !(NextCheck < end)) NextCheck = end;
            return end <= now;
        }

        static bool StillRuns(Pod pod) => pod.Status.InitContainerStatuses.Concat(pod.Status.ContainerStatuses).Any(container => container.State.Running is not null);

        void Renew(int end)
        {
            if (set.Spec.UpdateStrategy.RollingUpdate?.MaxUnavailable()?.CountOf(end - _start, roundUp: false) is > 1 and { } allowed)
            {
                RenewSeveral(end, allowed);
                return;
            }

            for (var ordinal = end - 1; ordinal >= _start + Partition; ordinal--)
            {
                if (!pods.TryGetValue($"{set.Name}-{ordinal}", out var pod)) return;
                if (TemplateRevisions.NameOn(pod) != revisions.Update.Name)
                {
                    if (!pod.IsBeingDeleted()) Remove(pod, $"is updated to revision {revisions.Update.Revision}");
                    return;
                }

                if (!pod.IsAvailable(set.Spec.MinReadySeconds, now)) return;
            }
        }

        // Pods below the partition count too: they are not replaced, but they are missing when they are unavailable.
        void RenewSeveral(int end, int maxUnavailable)
        {
            var available = pods.Values
                .Where(pod => OrdinalOf(pod) is var ordinal && ordinal >= _start && ordinal < end)
                .Where(pod => pod.IsAvailable(set.Spec.MinReadySeconds, now) && !pod.IsBeingDeleted() && !Eviction.IsAsked(pod))
                .ToList();
            var outdated = available.Where(pod => OrdinalOf(pod) >= _start + Partition && TemplateRevisions.NameOn(pod) != revisions.Update.Name);
            var budget = maxUnavailable - (end - _start - available.Count);
            foreach (var pod in outdated.OrderByDescending(OrdinalOf).Take(Math.Min(budget, BatchSize)))
                Remove(pod, $"is updated to revision {revisions.Update.Revision}");
        }

        int Partition => set.Spec.UpdateStrategy.RollingUpdate?.Partition ?? 0;

        // Below the partition a pod that is made anew is as it was.
        string RevisionFor(int ordinal) => ordinal - _start < Partition && set.Spec.UpdateStrategy.Type == UpdateStrategyType.RollingUpdate ? set.Status.CurrentRevision ?? revisions.Update.Name : revisions.Update.Name;

        Pod New(string name, int ordinal)
        {
            var revision = RevisionFor(ordinal);
            var template = revisions.TemplateOf(revision).With(
                (ControllerRevision.Label, revision),
                (StatefulSet.PodNameLabel, name),
                (StatefulSet.PodIndexLabel, ordinal.ToString(CultureInfo.InvariantCulture)));
            var own = set.Spec.VolumeClaimTemplates.Select(claim => new Volume
            {
                Name = claim.Metadata.Name, PersistentVolumeClaim = new ClaimVolume { ClaimName = SetClaims.NameOf(claim, name) },
            }).ToList();
            var others = template.Spec.Volumes.Where(volume => own.TrueForAll(each => each.Name != volume.Name));
            // Not in the revision's template: the name that a pod has below its service is no reason to make it anew.
            var below = string.IsNullOrEmpty(set.Spec.ServiceName) ? template.Spec.Subdomain : set.Spec.ServiceName;
            return NewPods.Of(state, template with { Spec = template.Spec with { Hostname = name, Subdomain = below, Tolerations = Nodes.Fencing.TolerationsOf(set, template), Volumes = [.. others, .. own] } }, set, name, ids);
        }

        void Remove(Pod pod, string why)
        {
            if (pod.IsBeingDeleted()) return;
            Operations.Add(new Delete(pod.Key, pod.Metadata.Uid));
            Because.Add($"{pod.Name} {why}");
        }

        int OrdinalOf(Pod pod) => pod.Name.Length > set.Name.Length + 1 && int.TryParse(pod.Name.AsSpan(set.Name.Length + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var ordinal) ? ordinal : -1;
    }
}
