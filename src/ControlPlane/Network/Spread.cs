using System.Collections.Concurrent;
using System.Net.Sockets;
using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Network;

/// <summary>Waits until a change has come to all who are fed with the network, by whichever server.</summary>
sealed class Spread(ClusterStore store, Followers followers, PeerClients peers, ControlPlaneOptions options, TimeProvider clock)
{
    /// <summary>How long another server may take: its own followers answer in milliseconds, or are lost within a lease.</summary>
    TimeSpan AskTimeout => options.Timing.PeerConnect + options.Timing.PeerCall;

    /// <summary>Between questions to a server that refuses them, and for an ingress that is between two servers.</summary>
    static readonly TimeSpan Pause = ClusterTiming.Tick;

    /// <summary>Since when a server has answered nothing: one that is gone for long holds nobody up again.</summary>
    readonly ConcurrentDictionary<string, long> _silent = new(StringComparer.Ordinal);

    /// <summary>The feeds note every revision as seen but for those of Events and Leases, which would wake them all every second.</summary>
    public static bool WakesFeeds(Change change) => !TransientKinds.Has(change.Key);

    /// <summary>The last revision up to this one that wakes the feeds: they may never see a later one.</summary>
    internal static long LastFed(ClusterStore store, long revision)
    {
        const int Window = 256;
        var oldest = Math.Min(store.OldestRevision, revision);
        for (var last = revision; last > oldest; last -= Window)
            if (store.RevisionsBetween(Math.Max(oldest, last - Window), last).LastOrDefault(each => each.Changes.Any(WakesFeeds)) is { } found) return found.Revision;
        return oldest;
    }

    /// <returns>The nodes among those who have applied the revision.</returns>
    public async Task<IReadOnlySet<string>> WaitAsync(long revision, CancellationToken token, bool ingressesOnly = false)
    {
        if (revision <= store.Current.Revision) revision = LastFed(store, revision);
        while (true)
        {
            var answers = await Task.WhenAll(ServerInfo.All(store.Current).Where(server => server.Name != options.ServerName).Select(server => AskAsync(server, new() { Revision = revision, IngressesOnly = ingressesOnly }, token))
                .Append(followers.AppliedAsync(revision, token, ingressesOnly)));
            if (!answers.SelectMany(each => each.IngressesAway).Except(answers.SelectMany(each => each.Ingresses)).Any()) return answers.SelectMany(each => each.Nodes).ToHashSet(StringComparer.Ordinal);
            await Task.Delay(Pause, clock, token);
        }
    }

    // A server that does not answer feeds nobody for long: who hears nothing from it goes to another one, or loses its lease.
    async Task<AppliedReply> AskAsync(ServerInfo server, AppliedRequest request, CancellationToken token)
    {
        while (true)
        {
            var asked = clock.GetTimestamp();
            try
            {
                var reply = await peers.At(new Uri(server.Api)).AppliedAsync(request, deadline: clock.GetUtcNow().UtcDateTime + AskTimeout, cancellationToken: token);
                _silent.TryRemove(server.Name, out _);
                return reply;
            }
            catch (RpcException failure) when (!token.IsCancellationRequested)
            {
                // The ingresses of a process that has ended wait for no ping, however long the lease is.
                var hasEnded = failure.Status.DebugException?.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
                if (clock.GetElapsedTime(_silent.GetOrAdd(server.Name, asked)) >= (hasEnded ? ClusterTiming.Default : options.Timing).RouteStaleness) return new AppliedReply();
                await Task.Delay(Pause, clock, token);
            }
        }
    }
}
