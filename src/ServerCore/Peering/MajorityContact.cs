using Orchestrator.Model.Nodes;
using Orchestrator.Store;

namespace Orchestrator.ServerCore.Peering;

/// <summary>
/// Whether a majority of the servers has answered this one lately. One that is cut off together with a node must not renew its lease, also where it holds the node's session itself:
/// the others soon run the node's pods elsewhere, and what must run at most once would run twice.
/// </summary>
sealed class MajorityContact(ClusterStore store, TimeProvider clock)
{
    /// <summary>
    /// How long an answer counts. For so long a server may answer the beats of a node
    /// that the log has as silent, and the leader waits as much longer for its fence.
    /// </summary>
    public static readonly TimeSpan Lasts = ClusterTiming.QuorumValidity;

    /// <summary>How long an answer is as good as a new one: a round of the log for every beat of every node would keep the servers busy.</summary>
    static readonly TimeSpan Fresh = ClusterTiming.Tick;

    readonly Lock _lock = new();
    Task<bool> _asking = Task.FromResult(false);
    long? _answered;

    /// <summary>Answers at once while the last answer counts, and sees to the next one.</summary>
    /// <returns>False when no majority can be reached.</returns>
    public Task<bool> StandsAsync(CancellationToken token)
    {
        lock (_lock)
        {
            if (_asking.IsCompleted && !IsYounger(Fresh)) _asking = AskAsync();
            return IsYounger(Lasts) ? Task.FromResult(true) : _asking.WaitAsync(token);
        }
    }

    bool IsYounger(TimeSpan than) => _answered is { } at && clock.GetElapsedTime(at) < than;

    async Task<bool> AskAsync()
    {
        await Task.Yield(); // out of the lock
        try
        {
            while (true)
            {
                var asked = clock.GetTimestamp();
                await store.ReadAsync();
                lock (_lock)
                {
                    _answered = asked;
                    if (IsYounger(Lasts)) return true; // what was asked before an election may be too old
                }
            }
        }
        catch (StoreUnavailableException)
        {
            return false;
        }
    }
}
