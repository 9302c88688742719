using System.Globalization;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Deployments;

/// <summary>
/// Spreads a change of replicas in the middle of a rollout over the revisions, so that a stuck one does not get them
/// all. Source: Kubernetes, "Proportional scaling".
/// </summary>
static class ProportionalScaling
{
    /// <summary>Null unless several revisions have pods, and were last sized for another number of replicas.</summary>
    public static Rollout? Of(Deployment deployment, ReplicaSet? current, IReadOnlyList<ReplicaSet> old)
    {
        var wanted = deployment.Spec.Replicas ?? 1;
        var active = (current is null ? old : [current, .. old]).Where(set => Size(set) > 0).ToList();
        if (
            active.Count < 2
            || !active.Exists(set => Noted(set, UpstreamReplicaSets.DesiredReplicas) is { } noted && noted != wanted)
        )
            return null;

        var total = active.Sum(set => (long)Size(set));
        var allowed = wanted == 0 ? 0 : Math.Min(int.MaxValue, (long)wanted + Rollout.SurgeOf(deployment.Spec, wanted));
        var left = allowed - total;
        var direction = Math.Sign(left);
        // Of equal ones, the newer grows first and the older shrinks first.
        var ordered = active
            .OrderByDescending(Size)
            .ThenByDescending(set => direction * RolloutAnnotations.RevisionOf(set))
            .ToList();
        Dictionary<string, int> sizes = [];
        foreach (var set in ordered)
        {
            var before = Noted(set, UpstreamReplicaSets.MaxReplicas) is > 0 and { } most ? most : total;
            var share =
                (long)Math.Round((double)Size(set) * allowed / before, MidpointRounding.AwayFromZero) - Size(set);
            var change = Math.Clamp(share, Math.Min(0, left), Math.Max(0, left));
            sizes[set.Name] = (int)(Size(set) + change);
            left -= change;
        }

        sizes[ordered[0].Name] = (int)Math.Max(0, sizes[ordered[0].Name] + left);
        return new Rollout(
            current is null ? 0 : sizes.GetValueOrDefault(current.Name),
            old.ToDictionary(set => set.Name, set => sizes.GetValueOrDefault(set.Name))
        );
    }

    static int Size(ReplicaSet set) => set.Spec.Replicas ?? 1;

    static long? Noted(ReplicaSet set, string annotation) =>
        long.TryParse(
            set.Metadata.Annotations.GetValueOrDefault(annotation),
            CultureInfo.InvariantCulture,
            out var number
        )
            ? number
            : null;
}
