using Orchestrator.Contracts;
using Orchestrator.Model.Nodes;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Network;

/// <summary>Those who are fed by this server, and the ingresses that were a moment ago: between two streams they serve by their last table.</summary>
sealed class Followers(ClusterStore store, TimeProvider clock)
{
    /// <summary>How long an ingress may take to find its next server, past two that don't answer. One that takes longer counts as stopped.</summary>
    public TimeSpan Return => store.Timing.RouteReconnect;

    /// <summary>How often it is looked whether a node that is waited for has been lost meanwhile: its stream may stay open for long.</summary>
    static readonly TimeSpan Look = ClusterTiming.Tick;

    readonly List<Follower> _all = [];
    readonly List<(Follower Ingress, long At)> _left = [];
    TaskCompletionSource _moved = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Follower AddNode(string name) => Add(new(this, name, isIngress: false));

    public Follower AddIngress(string name) => Add(new(this, name, isIngress: true));

    public void Remove(Follower follower)
    {
        lock (this)
        {
            _left.RemoveAll(each => clock.GetElapsedTime(each.At) >= Return);
            if (_all.Remove(follower) && follower.IsIngress) _left.Add((follower, clock.GetTimestamp()));
        }

        Moved();
    }

    /// <summary>Waits until all have applied a revision, and names them. One that leaves or is lost is not waited for here.</summary>
    public async Task<AppliedReply> AppliedAsync(long revision, CancellationToken token, bool ingressesOnly = false)
    {
        while (true)
        {
            Task moved;
            List<Follower> all, away;
            lock (this) (moved, all, away) = (_moved.Task, [.. _all], [.. _left.Where(each => clock.GetElapsedTime(each.At) < Return).Select(each => each.Ingress)]);
            if (!all.Exists(Lags))
            {
                var done = all.Concat(away).Where(each => each.Applied >= revision).ToLookup(each => each.IsIngress, each => each.Name);
                return new AppliedReply { Nodes = { done[false] }, Ingresses = { done[true] }, IngressesAway = { away.Where(Lags).Select(each => each.Name) } };
            }

            await moved.WaitAsync(Look, clock, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            token.ThrowIfCancellationRequested();
        }

        bool Lags(Follower follower) => (follower.IsIngress || !ingressesOnly) && follower.Applied < revision && !IsLost(follower);
    }

    public void Moved()
    {
        TaskCompletionSource moved;
        lock (this)
        {
            moved = _moved;
            _moved = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        moved.SetResult();
    }

    Follower Add(Follower follower)
    {
        lock (this) _all.Add(follower);
        return follower;
    }

    // An ingress has no lease of its own, but is lost with the node whose daemon it shares.
    bool IsLost(Follower follower)
    {
        var node = store.Current.Find<Node>(Node.KindName, "", follower.Name);
        return follower.IsIngress ? node?.Serves() == false : node?.IsReady() != true;
    }
}
