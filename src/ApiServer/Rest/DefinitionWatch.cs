using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model.Meta;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Rest;

/// <summary>Tells a watch when its kind gets, changes or loses its CRD, so that the client watches again under the new schema.</summary>
sealed class DefinitionWatch : IAsyncDisposable
{
    readonly CancellationTokenSource _changed = new();
    readonly Task _following;

    public DefinitionWatch(ClusterStore store, ServedResources resources, ResourceDefinition kind) =>
        _following = kind.IsBuiltIn ? Task.CompletedTask : FollowAsync(store, resources, kind);

    public CancellationToken Changed => _changed.Token;

    public async ValueTask DisposeAsync()
    {
        await _changed.CancelAsync();
        await _following;
        _changed.Dispose();
    }

    static (string? Uid, long? Generation) IdentityOf(ResourceDefinition? kind) =>
        kind?.Custom?.Definition.Resource.Metadata is { } crd ? (crd.Uid, crd.Generation) : default;

    async Task FollowAsync(ClusterStore store, ServedResources resources, ResourceDefinition kind)
    {
        try
        {
            await using var changes = store
                .WatchAsync(store.Current.Revision, Crds.StorageName, Changed)
                .GetAsyncEnumerator(Changed);
            while (IdentityOf(resources.Current.FindByPlural(kind.ApiVersion, kind.Plural)) == IdentityOf(kind))
                await changes.MoveNextAsync();
        }
        catch (Exception ended) when (ended is OperationCanceledException or CompactedException)
        {
            // The watch is over, or has to end because a change may have been missed.
        }

        await _changed.CancelAsync();
    }
}
