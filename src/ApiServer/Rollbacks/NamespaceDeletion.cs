using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Rollbacks;

/// <summary>Finds in the history what a deleted namespace had at its end.</summary>
public static class NamespaceDeletion
{
    /// <returns>Null if the namespace exists, or the history no longer has its deletion.</returns>
    public static ClusterState? StateBefore(ClusterStore store, ClusterState then, ClusterState now, string @namespace)
    {
        if (DataOwners.IdOf(now, @namespace) is not null || DataOwners.IdOf(then, @namespace) is not { } owner)
            return null;
        var start = long.Max(then.Revision, store.HistoryStart(@namespace).Revision);
        var deletion = store
            .Changes(new(@namespace, Namespace.KindName, @namespace), start, now.Revision)
            .FirstOrDefault(each =>
                each.Read() is { Before: Namespace before, After: null or { Metadata.DeletionTimestamp: not null } }
                && !before.IsBeingDeleted()
                && DataOwners.IdOf(before) == owner
            );
        return deletion is null ? null : store.PastAt(new(deletion.Revision - 1, null), new(@namespace)).State;
    }
}
