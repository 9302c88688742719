using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Time;

namespace Orchestrator.NodeAgent.Networking;

/// <summary>
/// Has the control plane say when nobody sends anything new to a pod: a pod is asked to stop only then, or when its own time gets short, and an address
/// goes to the next pod only then, however long that takes; one of a CNI plugin for some seconds at the most.
/// </summary>
sealed partial class Withdrawals(NodeNetwork network, TimeProvider time, ILogger log)
{
    /// <summary>Many times a lost node's lease, and an election: who has not answered by then does not answer.</summary>
    static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(30);

    /// <summary>Others wait for their turn meanwhile.</summary>
    static readonly TimeSpan ReusePatience = TimeSpan.FromSeconds(5);

    static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(10);
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    Nodes.NodesClient? _client;

    /// <summary>Takes the client of the present session; null while there is none.</summary>
    public void Use(Nodes.NodesClient? client) => Volatile.Write(ref _client, client);

    /// <summary>
    /// Waits until the pod is sent nothing new, through elections and changes of the server, for as long as it leaves the pod half of its time to stop.
    /// </summary>
    /// <param name="killedAt">When the pod's grace is over.</param>
    public async Task BeforeStopAsync(string podUid, DateTimeOffset killedAt, CancellationToken cancel)
    {
        var now = time.GetUtcNow();
        var patience = (killedAt - now) / 2;
        var until = time.GetMonotonicNow() + (patience < StopPatience ? patience : StopPatience);
        while (until - time.GetMonotonicNow() is { Ticks: > 0 } left)
        {
            if (await AskAsync(podUid, gone: false, left, cancel)) return;
            await Task.Delay(left < Pause ? left : Pause, time, cancel);
        }

        LogNotKnown(log, podUid);
    }

    /// <summary>Waits until an address that others give to the next pod at once may be given back: nobody sends to it any more, or nobody says so in time.</summary>
    public async Task BeforeReuseAsync(string podUid, CancellationToken cancel)
    {
        var until = time.GetMonotonicNow() + ReusePatience;
        while (Volatile.Read(ref _client) is not null && until - time.GetMonotonicNow() is { Ticks: > 0 } left && !await AskAsync(podUid, gone: true, left, cancel)) await Task.Delay(Pause, time, cancel);
    }

    /// <summary>Releases addresses that rest, each as soon as that is known to be harmless.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        Dictionary<string, Task> asking = [];
        while (!cancel.IsCancellationRequested)
        {
            foreach (var uid in network.Resting())
            {
                if (asking.TryAdd(uid, Task.CompletedTask)) asking[uid] = ReleaseAsync(uid, cancel);
            }

            foreach (var done in asking.Where(each => each.Value.IsCompleted).Select(each => each.Key).ToList()) asking.Remove(done);
            await Task.Delay(Pause, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await network.AnyRestingAsync(cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await Task.WhenAll(asking.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    async Task ReleaseAsync(string uid, CancellationToken cancel)
    {
        if (await AskAsync(uid, gone: true, AskTimeout, cancel)) network.Release(uid);
    }

    async Task<bool> AskAsync(string podUid, bool gone, TimeSpan patience, CancellationToken cancel)
    {
        if (Volatile.Read(ref _client) is not { } client) return false;
        try
        {
            await client.WithdrawnAsync(new WithdrawnRequest { PodUid = podUid, Gone = gone }, deadline: time.GetUtcNow().UtcDateTime + patience, cancellationToken: cancel);
            return true;
        }
        catch (Exception e) when (e is RpcException or ObjectDisposedException or InvalidOperationException && !cancel.IsCancellationRequested)
        {
            return false;
        }
    }

    [LoggerMessage(145, LogLevel.Warning, "stopping pod {Uid} although its endpoint removal is unconfirmed")]
    private static partial void LogNotKnown(ILogger log, string uid);
}
