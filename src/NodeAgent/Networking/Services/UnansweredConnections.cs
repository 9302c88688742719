using System.Net;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Orchestrator.NodeAgent.Networking.Netlink;
using Orchestrator.NodeAgent.Supervision;

namespace Orchestrator.NodeAgent.Networking.Services;

/// <summary>
/// Leads clients away from pods that were withdrawn before they answered, because they were too busy or already gone. The kernel sends every next try of a client to the pod
/// that it chose for the first, so the client would wait in vain; once the kernel has forgotten it, the next try goes to a pod that serves. And has those hear of it who sent a request to a pod that
/// was stopped and never came to take their connection: what they send again goes to a pod that does not know them, and says so.
/// </summary>
/// <remarks>
/// A connection that works must never be forgotten: its client would wait for an answer that can't find back to it. So an address is spared from the moment on that another pod may have it.
/// </remarks>
sealed partial class UnansweredConnections(NetworkNamespace home, TimeProvider time, ILogger log)
{
    /// <summary>An answer on its way must arrive; and the pod has to be forgotten before a client's second try, after a second (RFC 6298).</summary>
    static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    readonly Lock _lock = new();
    readonly Dictionary<IPEndPoint, long> _withdrawn = [];
    readonly HashSet<IPEndPoint> _gone = [];
    readonly Channel<long> _withdrawals = Channel.CreateUnbounded<long>();
    readonly Channel<bool> _departures = Channel.CreateUnbounded<bool>();

    /// <summary>Nobody is there any more.</summary>
    public void Gone(IReadOnlyCollection<IPEndPoint> targets)
    {
        if (targets.Count == 0) return;
        lock (_lock) _gone.UnionWith(targets);
        _departures.Writer.TryWrite(true);
    }

    /// <summary>A service leads no new connection to these from now on.</summary>
    public void Withdrawn(IReadOnlyCollection<IPEndPoint> targets)
    {
        if (targets.Count == 0) return;
        var now = time.GetTimestamp();
        lock (_lock)
        {
            foreach (var target in targets) _withdrawn[target] = now;
        }

        _withdrawals.Writer.TryWrite(now);
    }

    /// <summary>To be called before connections are led to these: a pod may have the address of one that was withdrawn.</summary>
    public void Led(IReadOnlyCollection<IPEndPoint> targets)
    {
        lock (_lock)
        {
            _gone.ExceptWith(targets);
            Forget([.. targets.Where(_withdrawn.ContainsKey)], Connections.ForgetUnanswered); // whose next try would be answered by another service
            foreach (var target in targets) _withdrawn.Remove(target);
        }
    }

    public Task RunAsync(CancellationToken cancel) => LoopGroup.RunAsync([LeadAwayAsync, PartAsync], cancel);

    async Task PartAsync(CancellationToken cancel)
    {
        await foreach (var _ in _departures.Reader.ReadAllAsync(cancel))
        {
            lock (_lock)
            {
                Forget(_gone, Connections.ForgetTcp);
                _gone.Clear();
            }
        }
    }

    async Task LeadAwayAsync(CancellationToken cancel)
    {
        await foreach (var at in _withdrawals.Reader.ReadAllAsync(cancel))
        {
            if (Patience - time.GetElapsedTime(at) is { Ticks: > 0 } left) await Task.Delay(left, time, cancel);
            lock (_lock)
            {
                HashSet<IPEndPoint> due = [.. _withdrawn.Where(each => each.Value <= at).Select(each => each.Key)];
                Forget(due, Connections.ForgetUnanswered);
                foreach (var target in due) _withdrawn.Remove(target);
            }
        }
    }

    void Forget(HashSet<IPEndPoint> targets, Func<IReadOnlySet<IPEndPoint>, int> forget)
    {
        if (targets.Count == 0) return;
        try
        {
            var connections = home.Run(() => forget(targets));
            if (connections > 0) LogForgotten(log, connections);
        }
        catch (IOException e)
        {
            LogTrouble(log, e.Message);
        }
    }

    [LoggerMessage(161, LogLevel.Debug, "deleted {Connections} unreplied conntrack entries of removed endpoints")]
    private static partial void LogForgotten(ILogger log, int connections);

    [LoggerMessage(162, LogLevel.Warning, "failed to delete conntrack entries of removed endpoints: {Problem}")]
    private static partial void LogTrouble(ILogger log, string problem);
}
