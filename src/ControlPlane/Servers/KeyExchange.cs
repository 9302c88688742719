using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Servers;

/// <summary>Passes encryption keys between servers. They never enter the log, so an old key reveals no later one.</summary>
public static class KeyExchange
{
    /// <summary>A first connection and a flush, on a busy machine.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>For a server whose store is not open: saves the keys of the first server that has what it needs.</summary>
    /// <param name="needed">One of these ids; empty for a joining server, which takes what there is.</param>
    /// <returns>Why no server helped; empty if one did.</returns>
    public static async Task<IReadOnlyList<string>> FetchAsync(
        StoreOptions options,
        PeerClients peers,
        IEnumerable<Uri> servers,
        IReadOnlyList<string> needed,
        CancellationToken token
    )
    {
        List<string> failures = [];
        foreach (var server in servers)
        {
            try
            {
                var keys = KeysOf(await ExchangeAsync(peers, server, [], token));
                options.SaveKeys(keys);
                if (needed.Count == 0 || keys.Any(key => needed.Contains(key.Id)))
                    return [];
                failures.Add($"{server.Authority}: it lacks the key too");
            }
            catch (RpcException failure) when (!token.IsCancellationRequested)
            {
                failures.Add($"{server.Authority}: {failure.Reason()}");
            }
        }

        return failures;
    }

    /// <summary>Gives a new key to every server, and only then encrypts with it.</summary>
    /// <returns>The revision from which it is used.</returns>
    /// <exception cref="RpcException">A server is down or too old. The present key stays in use.</exception>
    internal static async Task<long> RotateAsync(
        ClusterStore store,
        PeerClients peers,
        EncryptionKey key,
        string author,
        CancellationToken token
    )
    {
        store.SaveKeys([key]);
        HashSet<string> reached = [store.Self.ToString()];

        // The list is read again after each server. One that joins after the last read fetches the key itself.
        while (
            ServerInfo.All(await store.ReadAsync(token)).FirstOrDefault(each => !reached.Contains(each.Raft))
                is { } server
        )
        {
            try
            {
                await ExchangeAsync(peers, new Uri(server.Api), store.Keys, token);
                reached.Add(server.Raft);
            }
            catch (RpcException failure) when (!token.IsCancellationRequested)
            {
                throw Rejected(
                    $"server {server.Name} did not receive the new key ({failure.Reason()}); start it, or run `orch cluster remove {server.Name}`"
                );
            }
        }

        if (store.Members.FirstOrDefault(voter => !reached.Contains(voter.ToString())) is { } unknown)
            throw Rejected($"the server at {unknown} has not registered yet");
        return await store.ActivateKeyAsync(key, author, token);
    }

    internal static EncryptionKeys ToMessage(IEnumerable<EncryptionKey> keys) =>
        new() { Keys = { keys.Select(key => ByteString.CopyFrom(key.Bytes)) } };

    internal static List<EncryptionKey> KeysOf(EncryptionKeys message) => [.. message.Keys.Select(KeyOf)];

    internal static EncryptionKey KeyOf(ByteString key) =>
        key.Length == EncryptionKey.KeyBytes
            ? new EncryptionKey(key.Span)
            : throw new RpcException(
                new Status(StatusCode.InvalidArgument, $"a key has {EncryptionKey.KeyBytes} bytes, not {key.Length}")
            );

    static Task<EncryptionKeys> ExchangeAsync(
        PeerClients peers,
        Uri server,
        IEnumerable<EncryptionKey> keys,
        CancellationToken token
    ) =>
        new Maintenance.MaintenanceClient(peers.Channel(server))
            .ExchangeKeysAsync(ToMessage(keys), deadline: DateTime.UtcNow + Timeout, cancellationToken: token)
            .ResponseAsync;

    static RpcException Rejected(string why) =>
        new(new Status(StatusCode.FailedPrecondition, $"the key was not changed: {why}"));
}
