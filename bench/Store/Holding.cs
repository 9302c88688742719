using System.Diagnostics;
using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Bench;

/// <summary>What many objects of 1 KiB cost one server in memory and on disk, and how long it takes to come back with them.</summary>
static class Holding
{
    const int ObjectsInCommand = 500, CommandsAtOnce = 8, SnapshotTries = 12;

    public static async Task<IEnumerable<Result>> RunAsync(string orchd, string directory, int objects)
    {
        await using var servers = new OrchdServers(orchd, directory, [new Host("127.0.0.21", "/proc/self/ns/net")]);
        await servers.StartAllAsync();
        await servers.LeaderAsync();
        var before = servers.ResidentBytes(0);
        var next = 0;
        await Task.WhenAll(Enumerable.Range(0, CommandsAtOnce).Select(_ => FillAsync()));
        var memory = servers.ResidentBytes(0) - before;
        var snapshot = await SnapshotBytesAsync(servers.Peer(0));
        var disk = servers.DiskBytes(0);

        await servers.EndAsync(0);
        var clock = Stopwatch.StartNew();
        servers.Start(0);
        await servers.LeaderAsync();
        await servers.Peer(0).ReadIndexAsync(new ReadIndexRequest()); // it has applied all of its log
        var start = clock.Elapsed.TotalSeconds;
        var many = string.Create(CultureInfo.InvariantCulture, $"{objects:N0} objects");
        return
        [
            new Result($"{many}: memory of a server, an object", memory / (double)objects, "B"),
            new Result($"{many}: disk of a server (snapshots and log), an object", disk / (double)objects, "B"),
            new Result($"{many}: their snapshot", snapshot / 1e6, "MB"),
            new Result($"{many}: from kill -9 to serving again", start, "s"),
        ];

        async Task FillAsync()
        {
            while (Interlocked.Add(ref next, ObjectsInCommand) is var end && end <= objects)
            {
                var command = new Command(Guid.NewGuid().ToString("N"), DateTimeOffset.UtcNow, "bench") { Operations = [.. Enumerable.Range(end - ObjectsInCommand, ObjectsInCommand).Select(Creating)] };
                await servers.Peer(0).ProposeAsync(new ProposeRequest { Command = UnsafeByteOperations.UnsafeWrap(ModelJson.Encode(command)), WithoutResources = true });
            }
        }
    }

    /// <summary>Has the server write a snapshot of all that it has, so that this is what it starts from.</summary>
    static async Task<long> SnapshotBytesAsync(Peer.PeerClient server)
    {
        var last = await server.ReadIndexAsync(new ReadIndexRequest());
        for (var tries = 1; ; tries++)
        {
            try
            {
                using var call = server.FetchSnapshot(new FetchSnapshotRequest { MinIndex = last.Index });
                return await call.ResponseStream.ReadAllAsync().Select(part => (long)part.Data.Length).SumAsync();
            }
            catch (RpcException writing) when (writing.StatusCode == StatusCode.Unavailable && tries < SnapshotTries)
            {
                // It takes longer than one call waits.
            }
        }
    }

    // Not the same text in each, which would compress to nothing.
    static Create Creating(int number) => new(new Model.Configuration.ConfigMap
    {
        Metadata = new ObjectMeta { Name = string.Create(CultureInfo.InvariantCulture, $"object-{number}"), Namespace = "default", Uid = number.ToString(CultureInfo.InvariantCulture) },
        Data = new Dictionary<string, string> { ["value"] = Convert.ToBase64String(RandomBytes(number)) },
    });

    static byte[] RandomBytes(int seed)
    {
        var bytes = new byte[Load.ValueBytes / 4 * 3];
        new Random(seed).NextBytes(bytes);
        return bytes;
    }
}
