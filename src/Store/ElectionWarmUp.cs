using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Store.Raft;

namespace Orchestrator.Store;

/// <summary>
/// Takes three throwaway stores through a handover and the loss of their leader. Most of that code is generic, so the
/// JIT would otherwise compile it during the first real election, while every write waits.
/// </summary>
public static class ElectionWarmUp
{
    const int Members = 3;
    const int SegmentBytes = 64 << 10;

    /// <param name="server">Gives the timing and the TLS, so that no stranger can talk to these stores.</param>
    /// <param name="directory">Is replaced, and removed afterwards.</param>
    /// <exception cref="IOException">The directory or a loopback port can't be used.</exception>
    public static async Task RunAsync(StoreOptions server, string directory, CancellationToken token)
    {
        StoreMetrics.Mute();
        Remove(directory);
        List<ClusterStore> stores = [];
        try
        {
            StoreMember[] all = [.. FreeEndpoints().Select(each => new StoreMember(each, new($"https://{each}")))];
            foreach (var member in all)
            {
                StoreOptions options = new(Path.Combine(directory, $"{stores.Count}"), member.Raft, [.. all])
                {
                    Tls = server.Tls,
                    LogSegmentBytes = SegmentBytes,
                    MinFreeBytes = 0,
                };
                stores.Add(await OpenAsync(options.WithTiming(server.Timing), token));
            }

            await (await ElectAsync(stores, token)).StepDownAsync(token);
            var lost = await LeaderAsync(stores, token);
            stores.Remove(lost);
            await lost.DisposeAsync();
            await ElectAsync(stores, token);
        }
        finally
        {
            foreach (var store in stores)
                await store.DisposeAsync();
            Remove(directory);
        }
    }

    static Task<ClusterStore> OpenAsync(StoreOptions options, CancellationToken token) =>
        ClusterStore.OpenAsync(
            options,
            static _ => throw new IOException("an election came in between"), // only a follower forwards
            TimeProvider.System,
            NullLoggerFactory.Instance,
            token
        );

    static Task<ClusterStore> ElectAsync(List<ClusterStore> stores, CancellationToken token)
    {
        // The first in rank goes last, so that the others have forgotten their leader when it asks for votes.
        for (var rank = stores.Count - 1; rank >= 0; rank--)
            ((RaftStateLog)stores[rank].Log).CampaignNow(rank);
        return LeaderAsync(stores, token);
    }

    /// <summary>The store that leads, once it has served a write and reads.</summary>
    static async Task<ClusterStore> LeaderAsync(List<ClusterStore> stores, CancellationToken token)
    {
        using var found = CancellationTokenSource.CreateLinkedTokenSource(token);
        var leader = await await Task.WhenAny(stores.Select(ClaimAsync));
        await found.CancelAsync();
        await Task.WhenAll(leader.ReadAsync(token), leader.ReadAsync(token));
        return leader;

        async Task<ClusterStore> ClaimAsync(ClusterStore store)
        {
            await store.ClaimLeadershipAsync(found.Token);
            return store;
        }
    }

    static IPEndPoint[] FreeEndpoints()
    {
        TcpListener[] held = [.. Enumerable.Range(0, Members).Select(_ => new TcpListener(IPAddress.Loopback, 0))];
        try
        {
            Array.ForEach(held, each => each.Start());
            return [.. held.Select(each => (IPEndPoint)each.LocalEndpoint)];
        }
        finally
        {
            Array.ForEach(held, each => each.Dispose());
        }
    }

    static void Remove(string directory)
    {
        if (Directory.Exists(directory))
            Directory.Delete(directory, recursive: true);
    }
}
