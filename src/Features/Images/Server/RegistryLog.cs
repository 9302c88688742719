using Orchestrator.ApiServer.Grpc;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.ServerCore;
using Orchestrator.Store;

namespace Orchestrator.Registry;

/// <summary>Linearizable reads and serializable transactions on the registry's entries.</summary>
sealed class RegistryLog(ClusterStore store, ControlPlaneOptions options, TimeProvider clock) : IDisposable
{
    /// <summary>Only another server's transaction conflicts, and each conflict is progress for that one.</summary>
    const int MaxAttempts = 100;

    readonly SemaphoreSlim _turn = new(1, 1);

    /// <summary>A learner fails at once, where the store would only time out.</summary>
    public async Task<RegistryIndex> ReadAsync(CancellationToken token) =>
        store.Members.Contains(store.Self)
            ? new(await store.ReadAsync(token))
            : throw RegistryException.Retry($"server {options.ServerName} does not vote yet; ask another one");

    /// <summary>What the pods and workloads of a state need, and those in the history too.</summary>
    /// <param name="since">Only the versions that were replaced after it count.</param>
    public ImageUsage UsageWithHistory(ClusterState state, DateTimeOffset? since = null) =>
        ImageUsage.WithHistory(
            state,
            store
                .Changes(new() { OnlyReplacedImages = true }, 0, state.Revision)
                .Where(past => since is null || past.Time > since)
                .Select(past => past.Read().Before)
                .OfType<Resource>()
        );

    /// <param name="decide">May run several times, each with a newer state.</param>
    public Task<T> AddAsync<T>(Func<RegistryTransaction, T> decide, CancellationToken token) =>
        WriteAsync("registry", decide, token);

    /// <summary>The same for what frees space, which the store accepts even when its disk is nearly full.</summary>
    public Task<T> RemoveAsync<T>(Func<RegistryTransaction, T> decide, CancellationToken token) =>
        WriteAsync(ClusterStore.ServerAuthorPrefix + options.ServerName, decide, token);

    async Task<T> WriteAsync<T>(string author, Func<RegistryTransaction, T> decide, CancellationToken token)
    {
        await ReadAsync(token); // before the turn, or without a leader each would time out in turn
        await _turn.WaitAsync(token);
        try
        {
            for (var attempt = 1; ; attempt++)
            {
                var id = Guid.NewGuid().ToString("N");
                var transaction = new RegistryTransaction(store.Current, clock.GetUtcNow(), id);
                var result = decide(transaction);
                if (transaction.Count == 0)
                    return result;
                var command = new Command(id, transaction.Now, author) { Operations = transaction.Operations() };
                switch (await store.WriteAsync(command, token))
                {
                    case Applied:
                        return result;
                    case Conflict when attempt == MaxAttempts:
                        throw RegistryException.Retry("the registry is too busy; try again");
                    case Conflict:
                        await store.ReadAsync(token);
                        break;
                    case var rejected:
                        throw RpcErrors.Of(rejected);
                }
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();
}
