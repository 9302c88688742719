using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>
/// Beats. An agent leaves a server that says nothing. When a server is lost, the grains that it had answer nobody for some seconds: their agents are told to stay
/// where they are, or they would all go from server to server, and keep those out that really need a new session.
/// </summary>
sealed partial class AgentSession
{
    /// <summary>After so many beats in vain the fault may be this server's after all: a lost silo's grains have moved by then, which takes longer between distant servers.</summary>
    double MostInVain => (store.RoundTrip > TimeSpan.Zero ? 8 : 4) * (options.Timing.SiloProbe / ClusterTiming.NodeHeartbeat);

    static readonly TimeSpan SlowRenewal = ClusterTiming.NodeHeartbeat / 10;

    int _inVain;
    Task _reassuring = Task.CompletedTask;

    /// <summary>Zero on a local network.</summary>
    public TimeSpan AgentRoundTrip { get; init; }

    async Task AnswerAsync(NodeSession session, PodFeed feed, Beat beat, CancellationToken token)
    {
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

    /// <summary>True when the grain has renewed the lease, and the heartbeat was acknowledged.</summary>
    async Task<bool> RenewAsync(NodeSession session, PodFeed feed, Beat beat, CancellationToken token)
    {
        if (!await sessions.HasQuorumAsync(token)) return NotRenewed("the quorum does not respond");

        // The fence is counted from the log alone, so a grain on a hung server need not cost this node its fenced pods.
        var renewing = sessions.BeatAsync(session.Node, session.Epoch, token);
        var isUnreachable = !await CompletesSoonAsync(renewing, token) || await renewing == BeatAnswer.Unavailable;
        var early = isUnreachable && _inVain < MostInVain ? RevisionIfCurrent(session) : null;
        if (early is not null) await AcknowledgeAsync(session, feed, beat, early.Value, token);

        switch (await renewing)
        {
            case BeatAnswer.Renewed when early is not null:
                return true;
            case BeatAnswer.Renewed:
                if (await CountedOnAsync(session.Node, token) is not { } revision)
                {
                    if (_inVain == 0) LeaseUnavailable(session.Node, "the leader has not yet observed its return");
                    return false;
                }

                await AcknowledgeAsync(session, feed, beat, revision, token);
                return true;
            case BeatAnswer.Superseded:
                Superseded(session.Node, session.Epoch);
                throw new RpcException(new Status(StatusCode.Aborted, $"node {session.Node} has opened a newer session"));
            case BeatAnswer.Unavailable:
                return NotRenewed("its session does not respond");
            default:
                throw new System.Diagnostics.UnreachableException();
        }

        bool NotRenewed(string because)
        {
            if (_inVain == 0) LeaseUnavailable(session.Node, because);
            return sessions.CanRenew ? false : throw NoLeases();
        }
    }

    /// <summary>The node's revision, if the log has this as its session and does not have the node as silent.</summary>
    long? RevisionIfCurrent(NodeSession session) =>
        store.Current.Find<Node>(Node.KindName, "", session.Node) is { } node && node.Status.SessionEpoch == session.Epoch && !NodeHealth.IsSilent(node) ? node.Metadata.Revision() : null;

    async Task AcknowledgeAsync(NodeSession session, PodFeed feed, Beat beat, long revision, CancellationToken token)
    {
        await feed.TellUpToAsync(revision, token); // else the agent would start again what was given away meanwhile
        var roundTrip = (int)Math.Max(AgentRoundTrip.TotalMilliseconds, store.RoundTrip.TotalMilliseconds);
        await _outgoing.Writer.WriteAsync(new ServerMessage { Beat = new Beat { Sequence = beat.Sequence, RoundTripMilliseconds = roundTrip, TestRound = metrics.Outcomes.Round } }, token);
        if (_presented is not null && Watermarks.OnHeartbeat(store.Current, session.Node, clock.GetUtcNow()) is { } watermark)
            await _outgoing.Writer.WriteAsync(new ServerMessage { Watermark = watermark }, token);
    }

    /// <summary>
    /// The revision of the node once the log does not have it as silent; null when it still does at the time of the next beat. Until then the leader may give its pods away,
    /// whatever its session says here: this silo may be one that the others have declared dead.
    /// </summary>
    async Task<long?> CountedOnAsync(string name, CancellationToken token)
    {
        ResourceKey key = new(Node.KindName, "", name);
        var state = store.Current;
        if (!IsSilent()) return Revision();
        using var late = new CancellationTokenSource(SessionPatience.BeatEvery, clock);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(late.Token, token);
        try
        {
            for (; IsSilent(); state = store.Current) await store.ChangeAsync(state.Revision, change => change.Key == key, waiting.Token);
            return Revision();
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            return null;
        }

        bool IsSilent() => state.Find(key) is Node node && NodeHealth.IsSilent(node);

        long Revision() => state.Find(key)?.Metadata.Revision() ?? state.Revision;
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
