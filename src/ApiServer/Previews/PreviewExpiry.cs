using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Previews;

/// <summary>Deletes the previews that have expired or lost their application, and has their volumes go with them.</summary>
sealed class PreviewExpiry(ClusterStore store, RequestPipeline pipeline, TimeProvider clock)
    : ReconcileTask("preview-expiry", store, pipeline, clock)
{
    static readonly TimeSpan ShortestWait = TimeSpan.FromSeconds(1),
        LongestWait = TimeSpan.FromMinutes(10);

    TimeSpan _wait = Timeout.InfiniteTimeSpan;

    protected override TimeSpan Interval => _wait;

    protected override bool Concerns(Change change) =>
        change.Key.Kind == Namespace.KindName
        || (change.After is PersistentVolume { Spec.ClaimRef.Namespace: { } home } && PreviewNames.MayBePreview(home));

    protected override IEnumerable<Operation> Decide(ClusterState state, Ids ids)
    {
        var previews = state
            .All<Namespace>(Namespace.KindName)
            .Where(each => PreviewNames.ParentOf(each) is not null)
            .ToDictionary(each => each.Name);
        _wait = Timeout.InfiniteTimeSpan;
        if (previews.Count == 0)
            return [];
        var left = previews.Values.Select(PreviewNames.LifeOf).Min(life => life?.Since + life?.Ttl - Now)
            ?? LongestWait;
        _wait =
            left < ShortestWait ? ShortestWait
            : left < LongestWait ? left
            : LongestWait;
        List<Operation> retained =
        [
            .. from volume in state.All<PersistentVolume>(PersistentVolume.KindName)
            where
                volume.Spec is { ClaimRef.Namespace: { } home, PersistentVolumeReclaimPolicy: not ReclaimPolicy.Delete }
                && previews.ContainsKey(home)
                && PersistentVolume.IsProvisioned(volume.Name)
                && !volume.IsStandby()
            select new Update(
                volume with
                {
                    Spec = volume.Spec with { PersistentVolumeReclaimPolicy = ReclaimPolicy.Delete },
                }
            ),
        ];
        return retained.Count > 0
            ? retained
            : previews
                .Values.Where(each => IsOver(state, each))
                .Select(each => new Delete(each.Key, each.Metadata.Uid));
    }

    bool IsOver(ClusterState state, Namespace preview) =>
        !preview.IsBeingDeleted()
        && PreviewNames.LifeOf(preview) is var (since, ttl)
        && (
            HasElapsed(since, ttl)
            || state.Find<Namespace>(Namespace.KindName, "", PreviewNames.ParentOf(preview) ?? "")?.IsBeingDeleted()
                != false
        );
}
