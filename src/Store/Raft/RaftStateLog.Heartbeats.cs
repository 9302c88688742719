using DotNext.Net.Cluster.Consensus.Raft;
using LibraryNotLeader = DotNext.Net.Cluster.Consensus.Raft.NotLeaderException;

namespace Orchestrator.Store.Raft;

/// <summary>
/// A member that starts alone has nobody to send heartbeats to, so it gives DotNext the longest period that it
/// accepts. That can't be changed later: once others join, the rounds are started from here at the usual rate.
/// </summary>
public sealed partial class RaftStateLog
{
    /// <summary>A heartbeat goes out after this share of the lower election timeout without other traffic.</summary>
    const double HeartbeatShare = 0.3;

    const double SoleHeartbeatShare = 0.99;

    readonly TaskCompletionSource _growing = NewSignal();
    readonly bool _startedAlone;
    Task _heartbeats = Task.CompletedTask;

    async Task SendHeartbeatsAsync(CancellationToken closing)
    {
        if (_cluster.Members.Count == 1)
            await _growing.Task.WaitAsync(closing);
        while (true)
        {
            var changed = Volatile.Read(ref _leaderChanged).Task;
            var period = _options.ElectionTimeoutLower * HeartbeatShare;
            await using var timer = Self.Equals(Leader)
                ? _options.HeartbeatClock.CreateTimer(state => _ = StartRoundAsync(closing), null, period, period)
                : null;
            await changed.WaitAsync(closing);
        }
    }

    // Not awaited: calls during a slow round share the next one.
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
