using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Orchestrator.ControlPlane.Controllers;
using Orchestrator.ControlPlane.Store;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>
/// Asks every node's session for its lease while this server leads, and writes what changes: a node that is lost, or back. Heartbeats themselves
/// never reach the log.
/// </summary>
sealed partial class NodeMonitor(ClusterStore store, NodeSessions sessions, ControlPlaneOptions options, TimeProvider clock, ILogger<NodeMonitor> log)
{
    /// <summary>How often every node is looked at: a lost node is noticed at most this much after its lease has run out.</summary>
    static readonly TimeSpan Period = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// How long a new leader takes no node for lost: while nobody led, no session could be opened, and the nodes whose server hung are opening theirs. An election and
    /// this are shorter than a lease, so a node that is lost with the leader is replaced no later.
    /// </summary>
    TimeSpan Settling => options.NodeLease / 2;

    /// <summary>Since when each node's lease is seen to be over.</summary>
    readonly ConcurrentDictionary<string, long> _lost = new(StringComparer.Ordinal);

    readonly ConcurrentDictionary<string, LastSign?> _signs = new(StringComparer.Ordinal);

    /// <summary>Said once each, though tried again and again.</summary>
    readonly ConcurrentDictionary<string, string> _notJudged = new(StringComparer.Ordinal);

    public async Task RunAsync(LeaderWriter writer, CancellationToken token)
    {
        _lost.Clear();
        var (began, looked) = (clock.GetTimestamp(), clock.GetTimestamp());
        using var timer = new PeriodicTimer(Period, clock);
        Dictionary<string, Task> judging = new(StringComparer.Ordinal); // a session that does not answer holds up no other node
        try
        {
            do
            {
                // This server stood still, and all leases with it: it begins like a new leader.
                if (clock.GetElapsedTime(looked) > Settling) began = clock.GetTimestamp();
                var settling = clock.GetElapsedTime(began) < Settling;
                if (settling) _signs.Clear();
                foreach (var (name, _) in judging.Where(each => each.Value.IsCompleted)) judging.Remove(name);
                foreach (var node in store.Current.All<Node>(Node.KindName).Where(node => !judging.ContainsKey(node.Name)))
                    judging[node.Name] = JudgeAsync(node.Name, settling, writer, token);
                looked = clock.GetTimestamp();
            }
            while (await timer.WaitForNextTickAsync(token));
        }
        finally
        {
            await Task.WhenAll(judging.Values);
        }
    }

    async Task JudgeAsync(string name, bool settling, LeaderWriter writer, CancellationToken token)
    {
        try
        {
            await JudgeOneAsync(name, settling, writer, token);
            _notJudged.TryRemove(name, out _);
        }
        catch (StoreUnavailableException)
        {
            // The next round looks again.
        }
        catch (Exception e) when (!token.IsCancellationRequested)
        {
            if (_notJudged.TryAdd(name, e.Message)) NotJudged(name, e); // whatever is odd about one node or its pods, the others are looked after
        }
    }

    async Task JudgeOneAsync(string name, bool settling, LeaderWriter writer, CancellationToken token)
    {
        var asked = clock.GetElapsedTime(0);
        var lease = await sessions.ObserveAsync(name, token);
        var now = clock.GetElapsedTime(0);
        var sign = _signs[name] = LastSign.After(_signs.GetValueOrDefault(name), lease, asked, now);
        if (lease is { Expired: false }) _lost.TryRemove(name, out _);
        if (settling && lease is { Expired: true }) return;
        if (lease is { Expired: true }) lease = lease with { Lost = clock.GetElapsedTime(_lost.GetOrAdd(name, clock.GetTimestamp())) };

        // What must run at most once goes on waiting for the session's own word: its time is counted above.
        if (lease is not null && sign?.IsOverdue(lease, options.NodeLease, now) == true && sessions.IsOnDeadServer(name)) lease = lease with { Expired = true };
        var state = store.Current;
        if (state.Find<Node>(Node.KindName, "", name) is not { } node) return;
        if (lease is { Expired: true, Epoch: > 0 } && lease.Epoch < node.Status.SessionEpoch)
        {
            // The node has opened another session, and its grain has not heard of it. That one's lease begins now, and is over in time if the node is gone.
            await sessions.OpenAsync(name, node.Status.SessionEpoch, token);
            return;
        }

        var plan = NodeHealth.Judge(state, node, lease, clock.GetUtcNow());
        if (plan.IsEmpty) return;
        if (await writer.WriteAsync(plan.Operations, "NodeMonitor", token) is Applied) Judged(plan.Because);
    }

    [LoggerMessage(EventIds.NodeJudged, LogLevel.Information, "{Because}")]
    partial void Judged(string because);

    [LoggerMessage(EventIds.NodeNotJudged, LogLevel.Error, "whether node {Node} is lost can't be told")]
    partial void NotJudged(string node, Exception exception);
}
