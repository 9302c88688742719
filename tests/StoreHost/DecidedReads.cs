using Orchestrator.Model.State;
using Orchestrator.Store;

namespace Orchestrator.StoreHost;

/// <summary>The state that a decision ends on must be as current as a linearizable read, so the checkers see it as one.</summary>
static class DecidedReads
{
    static int _reads;

    /// <summary>In turn: a plain read, a decision that writes nothing, and one that commits a command without effect.</summary>
    public static Task<ClusterState> ReadAsync(ClusterStore store) =>
        (Interlocked.Increment(ref _reads) % 3) switch
        {
            0 => store.ReadAsync(),
            1 => store.DecideAsync(basis => Task.FromResult(basis.State)),
            _ => store.DecideAsync(async basis =>
            {
                await basis.WriteAsync(new Command($"{Guid.NewGuid():N}", DateTimeOffset.UnixEpoch, "test"));
                return basis.State;
            }),
        };
}
