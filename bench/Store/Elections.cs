using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;

namespace Orchestrator.Bench;

/// <summary>How long nothing can be written when the leader is killed, hangs or is restarted, in turn with etcd.</summary>
static class Elections
{
    const int Terminate = 15;

    /// <summary>Writes start at this rate whether or not earlier ones have ended, so no client timeout is measured.</summary>
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    static readonly TimeSpan Timeout = ClusterTiming.Default.ElectionTimeout;

    public static async Task<List<Result>> RunAsync(string orchd, string directory, int rounds)
    {
        using Lan lan = new(3);
        await using OrchdServers ours = new(orchd, directory, lan.Hosts);
        await ours.StartAllAsync();
        await using EtcdServers etcd = new(directory, 3, "--election-timeout", $"{Timeout.TotalMilliseconds}");
        Servers[] stores =
        [
            new(
                () => ours.LeaderAsync(),
                ours.Signal,
                ours.WaitForExitAsync,
                ours.Start,
                each => WriteAsync(ours, each)
            ),
            new(etcd.LeaderAsync, etcd.Signal, etcd.WaitForExitAsync, etcd.Restart, each => WriteAsync(etcd, each)),
        ];
        List<Result> results = [];
        foreach (var loops in (int[])[0, 12])
        {
            using BusyLoops busy = new(loops);
            foreach (
                var (name, signal) in ((string, int)[])
                    [("killed", OrchdServers.Kill), ("hung", OrchdServers.Stop), ("restarted", Terminate)]
            )
            {
                List<double>[] gaps =
                [
                    [],
                    [],
                ];
                for (var round = 0; round < rounds * stores.Length; round++)
                    gaps[round % 2].Add(await GapAsync(stores[round % 2], signal));
                foreach (var percentile in (int[])[50, 99])
                {
                    var (own, peer) = (Percentile(gaps[0], percentile), Percentile(gaps[1], percentile));
                    var goal = signal == Terminate ? Timeout.TotalSeconds / 2 : peer;
                    results.Add(new($"leader {name}, {loops} busy loops, p{percentile}", own, "s", peer, goal));
                }
            }
        }

        return results;
    }

    /// <returns>The longest time between two acknowledged writes, until one that began without the leader succeeds.</returns>
    static async Task<double> GapAsync(Servers servers, int signal)
    {
        for (var each = 0; each < 3; each++)
        {
            while (!await TryWriteAsync(servers, each))
                await Task.Delay(Interval);
        }

        await Task.Delay(Timeout * (0.7 + (Random.Shared.NextDouble() / 3))); // at any moment of a heartbeat's period
        var leader = await servers.LeaderAsync();
        var (clock, acknowledged) = (Stopwatch.StartNew(), new List<double> { 0 });
        servers.Signal(leader, signal);
        var gone = signal == OrchdServers.Stop ? Task.CompletedTask : servers.WaitForExitAsync(leader);
        TaskCompletionSource served = new();
        List<Task> writes = [];
        for (var turn = 0; !served.Task.IsCompleted; turn++)
        {
            writes.Add(WriteAsync((leader + 1 + (turn % 2)) % 3, gone.IsCompleted));
            await Task.WhenAny(served.Task, Task.Delay(Interval));
        }

        await Task.WhenAll(writes);
        if (signal == OrchdServers.Stop)
            servers.Signal(leader, OrchdServers.Continue);
        else
            servers.Start(leader);
        return acknowledged.Zip(acknowledged.Skip(1), (one, next) => next - one).Max();

        async Task WriteAsync(int server, bool isAfterLoss)
        {
            if (!await TryWriteAsync(servers, server))
                return;
            lock (acknowledged)
            {
                if (!served.Task.IsCompleted)
                    acknowledged.Add(clock.Elapsed.TotalSeconds);
                if (isAfterLoss)
                    served.TrySetResult();
            }
        }
    }

    static async Task<bool> TryWriteAsync(Servers servers, int server)
    {
        try
        {
            await servers.WriteAsync(server);
            return true;
        }
        catch (RpcException)
        {
            return false;
        }
    }

    static async Task WriteAsync(OrchdServers servers, int server)
    {
        Namespace written = new()
        {
            Metadata = new()
            {
                Name = "elections",
                Labels = new Dictionary<string, string> { ["round"] = $"{Guid.NewGuid():N}" },
            },
        };
        TransactOperation put = new() { Put = ByteString.CopyFrom(ModelJson.Encode<Resource>(written)) };
        await servers.Cluster(server).TransactAsync(new() { Operations = { put } }, deadline: Deadline());
    }

    static async Task WriteAsync(EtcdServers servers, int server) =>
        await new Etcd.KV.KVClient(servers.Channels[server]).PutAsync(
            new() { Key = ByteString.CopyFromUtf8("elections"), Value = ByteString.CopyFromUtf8($"{Guid.NewGuid()}") },
            deadline: Deadline()
        );

    static DateTime Deadline() => DateTime.UtcNow + (Timeout / 2);

    static double Percentile(List<double> values, int percentile) =>
        values.Order().ElementAt((int)Math.Ceiling(percentile * values.Count / 100.0) - 1);

    sealed record Servers(
        Func<Task<int>> LeaderAsync,
        Action<int, int> Signal,
        Func<int, Task> WaitForExitAsync,
        Action<int> Start,
        Func<int, Task> WriteAsync
    );
}
