using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>
/// Heartbeats. An agent leaves a server that says nothing. So one that has a quorum but can't acknowledge yet tells it to stay, or all agents would go from server
/// to server, and keep those out that really need a new session.
/// </summary>
sealed partial class AgentSession
{
    /// <summary>After so many unacknowledged heartbeats the fault may be this server's after all.</summary>
    const int MostInVain = 4;

    static readonly TimeSpan SlowRenewal = ClusterTiming.NodeHeartbeat / 10;

    int _inVain;
    Task _reassuring = Task.CompletedTask, _publishing = Task.CompletedTask;

    /// <summary>Zero on a local network.</summary>
    public TimeSpan AgentRoundTrip { get; init; }

    async Task AnswerAsync(NodeSession session, PodFeed feed, Beat beat, CancellationToken token)
    {
        sessions.Renew(session);
        if (_publishing.IsCompleted)
        {
            await _publishing;
            _publishing = sessions.PublishAsync(session, token); // not awaited: Orleans may be waiting for an election
        }

        var renewing = RenewAsync(session, feed, beat, token);
        if (!(await CompletesSoonAsync(renewing, token) && await renewing) && _inVain < MostInVain && _reassuring.IsCompleted)
        {
            await _reassuring;
            _reassuring = ReassureAsync(token); // not awaited: a slow quorum read would delay the next heartbeats
        }

        _inVain = await renewing ? 0 : _inVain + 1;
    }

    async Task<bool> CompletesSoonAsync(Task task, CancellationToken token)
    {
        await task.WaitAsync(SlowRenewal + (store.RoundTrip * 4), clock, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return task.IsCompleted;
    }

    /// <summary>True when the heartbeat was acknowledged.</summary>
    async Task<bool> RenewAsync(NodeSession session, PodFeed feed, Beat beat, CancellationToken token)
    {
        if (!await sessions.HasQuorumAsync(token)) return NotRenewed("the quorum does not respond");
        var node = await AwaitReturnAsync(session, token);
        if (node?.Status.SessionEpoch != session.Epoch)
        {
            Superseded(session.Node, session.Epoch);
            throw new RpcException(new Status(StatusCode.Aborted, $"node {session.Node} has opened a newer session, or was deleted"));
        }

        if (NodeHealth.IsSilent(node)) return NotRenewed("the leader has not yet observed its return");
        await AcknowledgeAsync(session, feed, beat, node.Metadata.Revision(), token);
        return true;

        bool NotRenewed(string because)
        {
            if (_inVain == 0) LeaseUnavailable(session.Node, because);
            return false;
        }
    }

    async Task AcknowledgeAsync(NodeSession session, PodFeed feed, Beat beat, long revision, CancellationToken token)
    {
        await feed.TellUpToAsync(revision, token); // else the agent would start again what was given away meanwhile
        var roundTrip = (int)Math.Max(AgentRoundTrip.TotalMilliseconds, store.RoundTrip.TotalMilliseconds);
        Beat response = new() { Sequence = beat.Sequence, RoundTripMilliseconds = roundTrip, TestRound = metrics.Outcomes.Round, FenceDelaySeconds = sessions.FenceDelay.TotalSeconds };
        await _outgoing.Writer.WriteAsync(new ServerMessage { Beat = response }, token);
        if (_presented is not null && Watermarks.OnHeartbeat(store.Current, session.Node, clock.GetUtcNow()) is { } watermark)
            await _outgoing.Writer.WriteAsync(new ServerMessage { Watermark = watermark }, token);
    }

    /// <summary>
    /// The node once the log does not have it as silent, or as it is when the next heartbeat is due. While it is silent there, the leader may give its pods away.
    /// </summary>
    async Task<Node?> AwaitReturnAsync(NodeSession session, CancellationToken token)
    {
        ResourceKey key = new(Node.KindName, "", session.Node);
        var state = store.Current;
        if (!IsSilent()) return (Node?)state.Find(key);
        using var late = new CancellationTokenSource(SessionPatience.BeatEvery, clock);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(late.Token, token);
        try
        {
            for (; IsSilent(); state = store.Current) await store.ChangeAsync(state.Revision, change => change.Key == key, waiting.Token);
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            // The caller sees that it is still silent.
        }

        return (Node?)state.Find(key);

        bool IsSilent() => state.Find(key) is Node node && NodeHealth.IsSilent(node);
    }

    async Task ReassureAsync(CancellationToken token)
    {
        try
        {
            await store.ReadAsync(token);
            _outgoing.Writer.TryWrite(new ServerMessage { Renewing = new Renewing() }); // a full queue needs no sign of life
        }
        catch (StoreUnavailableException)
        {
            // This server may be the one that is cut off, and the agent does well to leave it.
        }
    }
}
