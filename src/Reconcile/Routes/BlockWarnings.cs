using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Routes;

/// <summary>Warns at apply of routes that are blocked by another object, which their own manifest can't show.</summary>
public static class BlockWarnings
{
    /// <param name="requested">All objects of one apply.</param>
    /// <returns>Warnings as "field: message", by object.</returns>
    public static ILookup<ResourceKey, string> Of(ClusterState state, IReadOnlyList<Resource> requested)
    {
        List<(ResourceKey Key, string Warning)> warnings = [];
        if (requested.Any(resource => resource is Ingress or HttpRoute))
        {
            var applied = requested
                .Where(resource => resource is Ingress or HttpRoute or Gateway or Service or Namespace)
                .Aggregate(state, (known, resource) => known.With(WithAge(state, resource)));
            var blocks = new RouteBlocks(applied, RouteReconciler.OldestFirst(applied));
            warnings.AddRange(
                from resource in requested
                from blocked in blocks.Explain(WithAge(state, resource))
                where blocked.Source != resource.Key
                select (
                    resource.Key,
                    $"spec: {blocked.Message}; enforce it elsewhere, then remove the {(blocked.Source.Kind == RouteRestrictions.BackendTlsPolicy ? "policy" : "annotation")}"
                )
            );
        }

        return warnings.ToLookup(each => each.Key, each => each.Warning);
    }

    // A new object is younger than all stored ones.
    static Resource WithAge(ClusterState state, Resource resource) =>
        resource with
        {
            Metadata = resource.Metadata with
            {
                CreationTimestamp = state.Find(resource.Key)?.Metadata.CreationTimestamp ?? DateTimeOffset.MaxValue,
            },
        };
}
