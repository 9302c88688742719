using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Deployments;

/// <summary>
/// A revision keeps a copy of each ConfigMap that its pods refer to, and they read that: a bad setting reaches only the pods of the revision that it began, and there is something to roll back to.
/// Secrets are not copied, since one that was withdrawn must not live on.
/// </summary>
static class KeptConfigMaps
{
    /// <summary>The next copy that the newest revision lacks. One at a time, so that one command stays small.</summary>
    public static IEnumerable<Operation> Made(ClusterState state, ReplicaSet newest, Ids ids)
    {
        var spec = newest.Spec.Template.Spec;
        return spec.References(newest.Namespace)
            .Where(key => key.Kind == ConfigMap.KindName && state.Find(key.KeptFor(newest.Name)) is null)
            .Where(key => state.Find(key) is not null || !spec.References(newest.Namespace, needed: true).Contains(key)) // that an optional one is not there is kept too, as an empty one
            .Take(1)
            .Select(key => new Create((state.Find(key) as ConfigMap ?? new ConfigMap()) with
            {
                Metadata = new ObjectMeta { Name = key.KeptFor(newest.Name).Name, Namespace = key.Namespace, Uid = ids.Uid(), OwnerReferences = [Owners.ReferenceTo(newest)] },
                Immutable = true,
            }));
    }

    /// <summary>Deletes a revision's copies so that its pods follow the ConfigMaps themselves. The copy of a deleted ConfigMap stays: containers restart from it.</summary>
    public static IEnumerable<Operation> Unpinned(ClusterState state, ReplicaSet set) => Deleted(state, set, set.Spec.Template.Spec.References(set.Namespace).Where(key => state.Find(key) is not null));

    /// <summary>The end of the copies of a revision that has no pods and will not be fallen back on.</summary>
    public static IEnumerable<Operation> Dropped(ClusterState state, ReplicaSet set) => Deleted(state, set, set.Spec.Template.Spec.References(set.Namespace));

    static IEnumerable<Operation> Deleted(ClusterState state, ReplicaSet set, IEnumerable<ResourceKey> originals) => originals
        .Select(key => state.Find(key.KeptFor(set.Name))).OfType<ConfigMap>()
        .Where(copy => copy.IsControlledBy(set))
        .Select(copy => new Delete(copy.Key, copy.Metadata.Uid));
}
