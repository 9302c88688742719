using System.Globalization;
using System.Text.Unicode;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Orchestrator.Bench.Etcd;
using Orchestrator.Contracts;
using Orchestrator.Model;
using Orchestrator.Model.Meta;

namespace Orchestrator.Bench;

/// <summary>What both stores are asked: to put a value and to read it linearizably. Each over gRPC, with the same number of connections.</summary>
interface IKeyValues
{
    Task PutAsync(int client, string key, string value);

    Task GetAsync(int client, string key);
}

/// <summary>
/// Ours: a put is a command with one ConfigMap, which the history archives, proposed at the server that leads, as other servers do it; a read is the API's own.
/// </summary>
/// <param name="users">As a user, to each server.</param>
/// <param name="peers">As another server, to each of them.</param>
sealed class OrchdKeyValues(GrpcChannel[][] users, GrpcChannel[][] peers) : IKeyValues
{
    readonly HashSet<string> _there = [];

    long _retries, _requests;

    /// <summary>The server that is asked. A put that is refused there goes on to the next.</summary>
    public required int Leader { get; set; }

    /// <summary>Puts that had to be sent again, because the leader was lost.</summary>
    public long Retries => Interlocked.Read(ref _retries);

    public async Task PutAsync(int client, string key, string value)
    {
        bool there;
        lock (_there) there = !_there.Add(key);
        var request = new ProposeRequest { Command = CommandOf(there ? "update" : "create", key, value), WithoutResources = true };
        ProposeReply? reply = null;
        while (reply is null)
        {
            var asked = Leader;
            try
            {
                reply = await new Peer.PeerClient(peers[asked][client % peers[asked].Length]).ProposeAsync(request);
            }
            catch (RpcException again) when (again.StatusCode is StatusCode.Unavailable or StatusCode.FailedPrecondition)
            {
                Interlocked.Increment(ref _retries); // under its request id it is done once
                Leader = (asked + 1) % peers.Length;
                await Task.Delay(10);
            }
        }

        if (!reply.Result.Span.StartsWith("{\"result\":\"applied\""u8)) throw new InvalidOperationException($"refused: {reply.Result.ToStringUtf8()}");
    }

    public async Task GetAsync(int client, string key)
    {
        var reply = await new Cluster.ClusterClient(users[Leader][client % users[Leader].Length]).GetAsync(new GetRequest { Kind = Namespace.KindName, Name = key });
        if (reply.Json.Length < Load.ValueBytes) throw new InvalidOperationException("the value is short");
    }

    /// <summary>As a server writes it, but without the serializer: a request is to cost the clients of both stores the same.</summary>
    ByteString CommandOf(string operation, string key, string value)
    {
        Span<byte> json = stackalloc byte[2 * Load.ValueBytes];
        return Utf8.TryWrite(json, CultureInfo.InvariantCulture, $$"""
            {"requestId":"{{Interlocked.Increment(ref _requests):x32}}","time":"{{DateTime.UtcNow:s}}Z","author":"bench","operations":[{"op":"{{operation}}","resource":
            {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"{{key}}","namespace":"default","uid":"{{key}}"},"data":{"value":"{{value}}"} } }]}
            """, out var length) ? ByteString.CopyFrom(json[..length]) : throw new ArgumentException("it is too long", nameof(value));
    }

    /// <summary>What <see cref="GetAsync"/> reads.</summary>
    public async Task PrepareReadsAsync(int keys, string value)
    {
        var request = new TransactRequest();
        for (var i = 0; i < keys; i++)
        {
            var put = new Namespace { Metadata = new ObjectMeta { Name = string.Create(CultureInfo.InvariantCulture, $"key-{i}"), Annotations = new Dictionary<string, string> { ["value"] = value } } };
            request.Operations.Add(new TransactOperation { Put = UnsafeByteOperations.UnsafeWrap(ModelJson.Encode<Resource>(put)) });
        }

        await new Cluster.ClusterClient(users[Leader][0]).TransactAsync(request);
    }
}

/// <summary>etcd's.</summary>
sealed class EtcdKeyValues(GrpcChannel[][] channels) : IKeyValues
{
    /// <summary>The member that is asked.</summary>
    public required int Leader { get; set; }

    public async Task PutAsync(int client, string key, string value) =>
        await Of(client).PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) });

    public async Task GetAsync(int client, string key)
    {
        var reply = await Of(client).RangeAsync(new RangeRequest { Key = ByteString.CopyFromUtf8(key) });
        if (reply.Kvs.Count != 1 || reply.Kvs[0].Value.Length < Load.ValueBytes) throw new InvalidOperationException("the value is short");
    }

    KV.KVClient Of(int client) => new(channels[Leader][client % channels[Leader].Length]);
}
