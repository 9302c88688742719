using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Contracts.Time;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Leading;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>
/// Looks at every node's lease while this server leads, and writes what changes: a node that is lost, or back. Heartbeats themselves
/// never reach the log.
/// </summary>
sealed partial class NodeMonitor(ClusterStore store, NodeSessions sessions, NodeLeases leases, ControlPlaneOptions options, TimeProvider clock, ILogger<NodeMonitor> log)
{
    /// <summary>How often a node is looked at: a lost node is noticed at most this much after its lease has run out.</summary>
    static readonly TimeSpan Period = ClusterTiming.Tick;

    /// <summary>Of the nodes that are not ready, so many are looked at in a round: when all are silent the servers are too busy, and asking all four times a second keeps them so.</summary>
    const int SilentInARound = 50;

    /// <summary>The silence after which a node's machine is knocked at.</summary>
    TimeSpan Suspicious => options.Timing.NodeOverdue;

    TimeSpan Now => clock.GetElapsedTime(0);

    /// <summary>The nodes whose heartbeats were overdue at the last look.</summary>
    readonly ConcurrentDictionary<string, bool> _overdue = new(StringComparer.Ordinal);

    public async Task RunAsync(LeaderWriter writer, CancellationToken token)
    {
        _overdue.Clear();
        var (began, looked) = (Now, Now);
        using var timer = new PeriodicTimer(Period, clock);
        Dictionary<string, Watched> nodes = new(StringComparer.Ordinal);
        if (store.LostLeader is { } lost && ServerInfo.All(store.Current).FirstOrDefault(server => server.Raft == $"{lost.Member}") is { } previous)
        {
            leases.Inherit(previous.Name, lost.Silent);
            nodes[previous.Name] = new Watched(previous.Name, options.Timing.LeaderGrace);
        }

        try
        {
            do
            {
                // This server stood still, and all leases with it: it begins like a new leader.
                if (Now - looked > options.Timing.LeaderGrace) began = Now;
                var state = store.Current;
                foreach (var (name, _) in nodes.Where(each => each.Value.Judging.IsCompleted && state.Find<Node>(Node.KindName, "", each.Key) is null)) nodes.Remove(name);
                List<Watched> silent = [];
                foreach (var node in state.All<Node>(Node.KindName))
                {
                    if (!nodes.TryGetValue(node.Name, out var watched)) nodes[node.Name] = watched = new Watched(node.Name, options.NodeLease);
                    if (!watched.Judging.IsCompleted) continue; // a session that does not answer holds up no other node
                    if (node.IsReady() || leases.Observe(node.Name) is { Expired: false }) Look(watched);
                    else silent.Add(watched);
                }

                foreach (var watched in silent.OrderBy(each => each.Looked).Take(SilentInARound)) Look(watched);
                looked = Now;
            }
            while (await timer.WaitForNextTickAsync(token));
        }
        finally
        {
            await Task.WhenAll(nodes.Values.Select(node => node.Judging));
        }

        void Look(Watched watched) => (watched.Looked, watched.Judging) = (Now, JudgeAsync(watched, began, writer, token));
    }

    async Task JudgeAsync(Watched watched, TimeSpan began, LeaderWriter writer, CancellationToken token)
    {
        try
        {
            var asked = Now; // a stall from here on is not witnessed
            if (await ObserveAsync(watched, asked - began < watched.Grace, token) is { } lease)
            {
                var since = watched.Lost < began ? began : watched.Lost ?? asked;
                if (lease.Expired) lease = lease with { Witnessed = asked > since ? asked - since : TimeSpan.Zero, Overdue = _overdue.Keys.ToHashSet() };
                await ActAsync(watched, lease, writer, token);
            }

            watched.HasFailed = false;
        }
        catch (StoreUnavailableException)
        {
            // The next round looks again.
        }
        catch (Exception e) when (!token.IsCancellationRequested)
        {
            if (!watched.HasFailed) NotJudged(watched.Name, e); // whatever is odd about one node or its pods, the others are looked after
            options.Outcomes.For(DependencyChecks.LeaderLoop, nameof(NodeMonitor), retention: TimeSpan.FromMinutes(1)).Failed(ErrorText.Of(e));
            watched.HasFailed = true;
        }
    }

    /// <returns>Null when nothing can be concluded.</returns>
    async Task<LeaseObservation?> ObserveAsync(Watched watched, bool settling, CancellationToken token)
    {
        var lease = await sessions.ObserveAsync(watched.Name, token);
        var now = Now;
        var isOverdue = lease?.Expired == true || lease?.Silent >= Suspicious;
        if (isOverdue) _overdue[watched.Name] = true;
        else _overdue.TryRemove(watched.Name, out _);
        watched.Machine = isOverdue ? KnockAt(watched, token) : null;
        if (lease is null || (settling && lease.Expired)) return null;
        watched.Lost = lease.Expired ? watched.Lost ?? now : null;
        return lease with { IsAwaited = lease.Expired && now - (watched.Lost ?? now) < options.Timing.RestartGrace && watched.Machine is { } machine && await machine.AnswersAsync() };
    }

    /// <summary>At the port that was reached when the machine joined. Not at one that is lost already.</summary>
    SilentMachine? KnockAt(Watched watched, CancellationToken token)
    {
        if (store.Current.Find<Node>(Node.KindName, "", watched.Name) is not { } node || !node.Serves() || SilentMachine.AddressOf(store.Current, node, options.ServerName) is not { } address) return null;
        watched.Machine?.KnockAgain();
        return watched.Machine ?? new SilentMachine(new IPEndPoint(address, options.ApiAddress.Port), clock, token);
    }

    async Task ActAsync(Watched watched, LeaseObservation lease, LeaderWriter writer, CancellationToken token)
    {
        var state = store.Current;
        if (state.Find<Node>(Node.KindName, "", watched.Name) is not { } node) return;
        watched.Revocation = Revocation.After(watched.Revocation, node, Now);
        lease = lease with { Lost = watched.Revocation?.Over(options.NodeLease, MajorityContact.Lasts, Now) ?? TimeSpan.Zero };
        if (lease is { Expired: true, Epoch: > 0 } && lease.Epoch < node.Status.SessionEpoch)
        {
            // The node has opened another session meanwhile. Its lease begins now.
            await sessions.PublishAsync(new NodeSession(node.Name, node.Status.SessionEpoch), token);
            return;
        }

        var plan = NodeHealth.Judge(state, node, lease, clock.GetUtcNow(), new NodeFailurePolicy(options.DefaultToleration), clock.Rebase);
        if (plan.IsEmpty) return;
        if (await writer.WriteAsync(plan.Operations, Reconcile.Events.ChangeEvents.NodeMonitorAuthor, token) is Applied) Judged(plan.Because);
    }

    /// <summary>What is kept of a node from one look to the next.</summary>
    sealed class Watched(string name, TimeSpan grace)
    {
        public string Name => name;

        /// <summary>For so long a new leader does not take it for lost: while nobody led, no session could be opened.</summary>
        public TimeSpan Grace => grace;

        public Task Judging { get; set; } = Task.CompletedTask;

        public TimeSpan Looked { get; set; }

        /// <summary>Since when its lease is seen to be over.</summary>
        public TimeSpan? Lost { get; set; }

        public Revocation? Revocation { get; set; }

        public SilentMachine? Machine { get; set; }

        /// <summary>That is said once, though tried again and again.</summary>
        public bool HasFailed { get; set; }
    }

    [LoggerMessage(EventIds.NodeJudged, LogLevel.Information, "{Because}")]
    partial void Judged(string because);

    [LoggerMessage(EventIds.NodeNotJudged, LogLevel.Error, "failed to determine whether node {Node} is lost")]
    partial void NotJudged(string node, Exception exception);
}
