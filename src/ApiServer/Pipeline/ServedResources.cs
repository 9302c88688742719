using Orchestrator.ApiMachinery.CustomResources;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Pipeline;

/// <summary>The kinds that this server serves: the built-in ones, and those that the CRDs in its store define.</summary>
public sealed class ServedResources(ClusterStore store)
{
    /// <summary>How long a request that can be served from this server's own state waits for the leader.</summary>
    static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(2);

    readonly Lock _changing = new();

    volatile ResourceRegistry _builtIn = BuiltInResources.Registry;

    volatile Derived? _latest;

    public ResourceRegistry Current
    {
        get
        {
            var state = store.Current;
            if (state.Objects.GetValueOrDefault(Crds.StorageName) is not { IsEmpty: false } crds)
                return _builtIn;
            if (_latest is not { } known || known.Crds != crds || known.Registry.BuiltIn != _builtIn)
                _latest = known = new(crds, _builtIn.WithCrds(crds.Values));
            return known.Registry;
        }
    }

    /// <summary>
    /// The registry for a request. If CRDs matter to it, this server first catches up with the leader, so that a client
    /// can use a CRD here that it has just written elsewhere.
    /// </summary>
    /// <exception cref="NoLeaderException">The resource is unknown here, and no leader can say whether it exists.</exception>
    public async ValueTask<ResourceRegistry> ForPathAsync(string path, CancellationToken token)
    {
        var parts = path.Split('/', 6, StringSplitOptions.RemoveEmptyEntries);
        if (parts is not ["apis" or "openapi", ..] || (parts is ["apis", var group, ..] && _builtIn.IsReserved(group)))
            return Current;
        var isUnknown = parts is ["apis", var named, _, _, ..] && Current.All.All(kind => kind.Group != named);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(token);
        if (!isUnknown)
            waiting.CancelAfter(CatchUpTimeout);
        try
        {
            if (isUnknown)
                await store.ReadAsync(waiting.Token);
            else if (store.Leader is not null)
                await store.ReadUnconfirmedAsync(waiting.Token);
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            // Discovery and reads of any version work without a leader.
        }

        return Current;
    }

    /// <summary>Requests that are in flight keep the registry which they began with.</summary>
    public void Change(Func<ResourceRegistry, ResourceRegistry> change)
    {
        lock (_changing)
            _builtIn = change(_builtIn);
    }

    sealed record Derived(ObjectMap Crds, ResourceRegistry Registry);
}
