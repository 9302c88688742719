using System.Globalization;
using Grpc.Net.Client;

namespace Orchestrator.Bench;

/// <summary>The store beside etcd: three members each on this machine, 1 KiB values, flushed, in turn.</summary>
static class StoreBench
{
    const int Members = 3;

    /// <summary>Connections of the clients to the leader, which they share.</summary>
    const int Connections = 8;

    const int ReadKeys = 100;

    /// <summary>So many times as many rounds for one writer: the 99th percentile of a round is twenty writes, and mostly tells how the disk was just then.</summary>
    const int OfOneWriter = 5;

    static readonly TimeSpan Duration = TimeSpan.FromSeconds(4);

    public static async Task<List<Result>> RunAsync(string orchd, string directory, int rounds)
    {
        await using var etcd = new EtcdServers(directory, Members);
        await using var servers = new OrchdServers(orchd, directory, [.. Enumerable.Range(0, Members).Select(i => new Host($"127.0.0.{i + 11}", "/proc/self/ns/net"))]);
        await servers.StartAllAsync();
        var (users, peers, etcds) = (ToEach(servers.ConnectUser), ToEach(servers.ConnectServer), ToEach(etcd.Connect));
        var value = new string('x', Load.ValueBytes);
        var own = new OrchdKeyValues(users, peers) { Leader = await servers.LeaderAsync() };
        var peer = new EtcdKeyValues(etcds) { Leader = await etcd.LeaderAsync() };
        await own.PrepareReadsAsync(ReadKeys, value);
        for (var i = 0; i < ReadKeys; i++) await peer.PutAsync(0, $"key-{i}", value);

        // Servers that have been asked a while: both compile, or grow their caches, as they run.
        int[]? only = int.TryParse(Environment.GetEnvironmentVariable("WRITERS"), out var writers) ? [writers] : null;
        foreach (var clients in only ?? [64, 1])
            await CompareAsync(rounds: only is null ? 4 : 2, clients, own, peer, (store, client, i) => store.PutAsync(client, string.Create(CultureInfo.InvariantCulture, $"warm-{client}"), Different(value, i)));
        var results = new List<Result>();
        foreach (var clients in only ?? [1, 64, 256, 1024])
        {
            var (mine, other) = await CompareAsync(clients == 1 ? rounds * OfOneWriter : rounds, clients, own, peer, (store, client, i) => store.PutAsync(client, string.Create(CultureInfo.InvariantCulture, $"put-{clients}-{client}"), Different(value, i)));
            results.AddRange(Both($"writes, {clients} clients", mine, other));
            if (clients == 1) results.Add(new Result("writes, 1 client: p99, ours/etcd", mine.High / other.High, "ratio", 1, 1));
            if (clients == 256) results.Add(new Result("writes, 256 clients: etcd/ours, of writes a second", other.PerSecond / mine.PerSecond, "ratio", 1, 0.5));
        }

        if (only is not null) return results;

        // Either may have another leader by now, and a read at a follower is one more way there and back.
        (own.Leader, peer.Leader) = (await servers.LeaderAsync(), await etcd.LeaderAsync());
        foreach (var clients in (int[])[256, 1]) // the many warm up what is new in reading
        {
            var (mine, other) = await CompareAsync(rounds, clients, own, peer, static (store, client, i) => store.GetAsync(client, string.Create(CultureInfo.InvariantCulture, $"key-{(client + i) % ReadKeys}")));
            results.AddRange(Both($"linearizable reads, {clients} clients", mine, other));
            results.Add(new Result($"linearizable reads, {clients} clients: etcd/ours, of reads a second", other.PerSecond / mine.PerSecond, "ratio", 1, 1));
        }

        var (fan, peerFan) = (await Watching.OrchdAsync(users[own.Leader]), await Watching.EtcdAsync(etcds[peer.Leader]));
        results.Add(new Result("1,000 watchers: changes delivered a second", fan, "/s", peerFan));
        results.Add(new Result("1,000 watchers: etcd/ours, of changes delivered", peerFan / fan, "ratio", 1));
        results.Add(new Result("memory of the leader: ours", servers.ResidentBytes(own.Leader) / 1048576.0, "MiB", etcd.ResidentBytes(peer.Leader) / 1048576.0));
        results.Add(new Result("writes sent again because the leader was lost: ours", own.Retries, "writes", null, 0));
        foreach (var channel in users.Concat(peers).Concat(etcds).SelectMany(each => each)) channel.Dispose();
        for (var i = 0; i < servers.Count; i++) await servers.EndAsync(i);
        results.AddRange(await Holding.RunAsync(orchd, directory + "/holding", Objects()));
        return results;
    }

    static GrpcChannel[][] ToEach(Func<int, GrpcChannel> connect) =>
        [.. Enumerable.Range(0, Members).Select(member => Enumerable.Range(0, Connections).Select(_ => connect(member)).ToArray())];

    /// <summary>How many objects one server is filled with: OBJECTS, or a million, which are more than a gigabyte.</summary>
    static int Objects() => int.TryParse(Environment.GetEnvironmentVariable("OBJECTS"), out var objects) ? objects : 1_000_000;

    /// <summary>A value that is not the one that is stored, of the same length.</summary>
    static string Different(string value, int i)
    {
        var number = i.ToString(CultureInfo.InvariantCulture);
        return string.Concat(number, value.AsSpan(number.Length));
    }

    /// <summary>A B A B; the medians of the rounds.</summary>
    static async Task<(Load.Outcome Own, Load.Outcome Peer)> CompareAsync(int rounds, int clients, IKeyValues own, IKeyValues peer, Func<IKeyValues, int, int, Task> ask)
    {
        var (mine, other) = (new List<Load.Outcome>(), new List<Load.Outcome>());
        for (var round = 0; round < rounds; round++)
        {
            mine.Add(await Load.RunAsync(clients, Duration, (client, i) => ask(own, client, i)));
            other.Add(await Load.RunAsync(clients, Duration, (client, i) => ask(peer, client, i)));
        }

        return (Medians(mine), Medians(other));
    }

    static IEnumerable<Result> Both(string what, Load.Outcome own, Load.Outcome peer) =>
    [
        new Result($"{what}: a second", own.PerSecond, "/s", peer.PerSecond),
        new Result($"{what}: p50", own.Median, "ms", peer.Median),
        new Result($"{what}: p99", own.High, "ms", peer.High),
    ];

    static Load.Outcome Medians(List<Load.Outcome> outcomes) =>
        new(Median(outcomes.Select(each => each.PerSecond)), Median(outcomes.Select(each => each.Median)), Median(outcomes.Select(each => each.High)));

    static double Median(IEnumerable<double> values)
    {
        double[] sorted = [.. values.Order()];
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }
}
