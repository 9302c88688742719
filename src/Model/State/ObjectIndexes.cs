using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;

namespace Orchestrator.Model.State;

/// <summary>The indexes of a <see cref="ClusterState"/>. They are derived from its objects and never stored.</summary>
/// <param name="Dependents">By the uid of each owner.</param>
/// <param name="TransientDependents">The same for <see cref="TransientKinds"/>, apart so that history can drop them at once.</param>
/// <param name="Pods">By node.</param>
sealed record ObjectIndexes(KeyIndex Dependents, KeyIndex TransientDependents, KeyIndex Pods)
{
    public static ObjectIndexes Empty { get; } = new(KeyIndex.Empty, KeyIndex.Empty, KeyIndex.Empty);

    public static ObjectIndexes From(IEnumerable<KeyValuePair<ResourceKey, Resource>> objects)
    {
        List<(string, ResourceKey)> dependents = [],
            transient = [],
            pods = [];
        foreach (var (key, resource) in objects)
        {
            foreach (var uid in OwnerUids(resource))
                (TransientKinds.Has(key) ? transient : dependents).Add((uid, key));
            if (NodeOf(resource) is { } node)
                pods.Add((node, key));
        }

        return new(KeyIndex.From(dependents), KeyIndex.From(transient), KeyIndex.From(pods));
    }

    /// <summary>The indexes after one object replaced another; null stands for none.</summary>
    public ObjectIndexes After(ResourceKey key, Resource? before, Resource? after)
    {
        var next = this;
        if (NodeOf(before) != NodeOf(after))
            next = next with { Pods = Pods.Without(NodeOf(before), key).With(NodeOf(after), key) };
        if (
            ReferenceEquals(before?.Metadata.OwnerReferences, after?.Metadata.OwnerReferences)
            || OwnerUids(before).SequenceEqual(OwnerUids(after))
        )
            return next;

        var index = TransientKinds.Has(key) ? TransientDependents : Dependents;
        foreach (var uid in OwnerUids(before))
            index = index.Without(uid, key);
        foreach (var uid in OwnerUids(after))
            index = index.With(uid, key);
        return TransientKinds.Has(key) ? next with { TransientDependents = index } : next with { Dependents = index };
    }

    static string? NodeOf(Resource? resource) => (resource as Pod)?.Spec.NodeName;

    // JSON can have null anywhere, and no server may fail to apply a command.
    static IEnumerable<string> OwnerUids(Resource? resource) =>
        resource?.Metadata.OwnerReferences is { Count: > 0 } owners
            ? owners.Select(static owner => owner?.Uid).OfType<string>()
            : [];
}
