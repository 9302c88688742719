using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;

namespace Orchestrator.Reconcile.Volumes.Moves;

/// <summary>Claims that pods use together. They must be on one node, so they move together.</summary>
public static class ClaimGroup
{
    /// <summary>The claim itself comes first. Of the others only those that are tied to a node count.</summary>
    public static IReadOnlyList<PersistentVolumeClaim> Of(ClusterState state, ResourceKey key)
    {
        List<PersistentVolumeClaim> claims = state.Find(key) is PersistentVolumeClaim first ? [first] : [];
        for (var next = 0; next < claims.Count; next++)
        {
            // Not the ephemeral ones: the next pod gets new ones.
            var siblings = PodsOf(state, key.Namespace, [claims[next].Name])
                .SelectMany(pod => pod.Spec.Claims(pod.Namespace))
                .Distinct()
                .Select(state.Find)
                .OfType<PersistentVolumeClaim>()
                .Where(claim => claim.NodeName() is not null && !claims.Exists(known => known.Name == claim.Name));
            claims.AddRange([.. siblings]);
        }

        return claims;
    }

    /// <summary>The pods that have not ended and use any of these claims, also those that wait for a node.</summary>
    public static IReadOnlyList<Pod> PodsOf(ClusterState state, string @namespace, IReadOnlyList<string> claims) =>
        [
            .. state
                .In<Pod>(Pod.KindName, @namespace)
                .Where(pod => !pod.IsTerminal() && pod.Claims().Any(key => claims.Contains(key.Name))),
        ];
}
