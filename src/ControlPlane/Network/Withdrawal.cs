using Orchestrator.Model.Nodes;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Services;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Network;

/// <summary>
/// Waits until nobody sends anything new to a pod: it is ready in no slice, or only where a service names its pods to the end, and every living node and every ingress, whichever server feeds
/// it, has applied that. A lost node is not waited for; one whose agent is away is, for as long as its pods serve.
/// </summary>
sealed class Withdrawal(ClusterStore store, Spread spread, TimeProvider clock)
{
    /// <summary>Between looks for nodes that nobody feeds at the moment.</summary>
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <param name="gone">The pod has ended: it is no last resort either.</param>
    public async Task WaitAsync(string podUid, bool gone, CancellationToken token)
    {
        var state = store.Current;
        while (IsListed(state, podUid, gone))
        {
            await store.ChangeAsync(state.Revision, static change => change.Key.Kind == EndpointSlice.KindName, token);
            state = store.Current;
        }

        while (true)
        {
            var applied = await spread.WaitAsync(state.Revision, token);
            if (store.Current.All<Node>(Node.KindName).Where(node => node.Serves()).All(node => applied.Contains(node.Name))) return;
            await Task.Delay(Pause, clock, token);
        }
    }

    static bool IsListed(ClusterState state, string podUid, bool gone) => state.All<EndpointSlice>(EndpointSlice.KindName)
        .Where(slice => slice.Metadata.Labels.GetValueOrDefault(EndpointSlice.ManagedByLabel) != EndpointSlice.ManagedByMirror) // only its user takes the pod out
        .Any(slice => slice.Endpoints.Any(endpoint => endpoint.TargetRef?.Uid == podUid && (gone ? EndpointSliceReconciler.IsReady(endpoint) || EndpointSliceReconciler.IsLastResort(endpoint) : EndpointSliceReconciler.IsReady(endpoint) && endpoint.Conditions.Terminating != true)));
}
