using DotNext.Net.Cluster.Consensus.Raft;
using Orchestrator.Model.Nodes;
using LibraryNotLeader = DotNext.Net.Cluster.Consensus.Raft.NotLeaderException;

namespace Orchestrator.Store.Raft;

/// <summary>
/// DotNext's heartbeat period can't be changed, so a leader that needs a shorter one starts the rounds from here: one
/// that started alone, with the longest period that DotNext accepts.
/// </summary>
public sealed partial class RaftStateLog
{
    const double SoleHeartbeatShare = 0.99;

    /// <summary>A new leader sends these at once: to find the ends of the logs, to commit its first entry, and to say so.</summary>
    const int FirstRounds = 4;

    readonly TaskCompletionSource _growing = NewSignal();
    readonly bool _startedAlone;
    Task _heartbeats = Task.CompletedTask;

    static double HeartbeatShare(StoreOptions options) => options.Timing.RaftHeartbeat / options.Timing.ElectionTimeout;

    async Task SendHeartbeatsAsync(CancellationToken closing)
    {
        if (_cluster.Members.Count == 1)
            await _growing.Task.WaitAsync(closing);
        for (Task? known = null; ; )
        {
            var changed = Volatile.Read(ref _leaderChanged).Task;
            if (!Self.Equals(Leader))
            {
                await changed.WaitAsync(closing);
                continue;
            }

            for (var round = 0; changed != known && round < FirstRounds; round++)
                await StartRoundAsync(closing);
            known = changed;
            var period = _startedAlone ? _options.ElectionTimeoutLower * HeartbeatShare(_options) : (TimeSpan?)null;
            await await Task.WhenAny(
                changed,
                Task.Delay(period ?? ClusterTiming.Stall, _options.HeartbeatClock, closing)
            );
            if (period is not null && !changed.IsCompleted)
                _ = StartRoundAsync(closing);
        }
    }

    // Calls during a slow round share the next one.
    async Task StartRoundAsync(CancellationToken closing)
    {
        try
        {
            await _cluster.ForceReplicationAsync(closing);
        }
        catch (Exception cause)
            when (cause
                    is LibraryNotLeader
                        or QuorumUnreachableException
                        or ObjectDisposedException
                        or OperationCanceledException
            )
        {
            // The leadership ended during the round.
        }
    }
}
