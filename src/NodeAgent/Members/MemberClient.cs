using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Orchestrator.Contracts;
using Orchestrator.Model.Nodes;

namespace Orchestrator.NodeAgent.Members;

/// <summary>Polls one server for the peers, and moves to the next when that fails.</summary>
sealed class MemberClient(NodeAgentOptions options, TimeProvider time) : IDisposable
{
    static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    ClusterTiming _timing = ClusterTiming.Default;
    GrpcChannel? _channel;
    ByteString _digest = ByteString.Empty;
    int _server;

    /// <summary>The same object until they change; null before the first response.</summary>
    public Peers? Peers { get; private set; }

    /// <summary>Why the servers do not admit this machine to the pod network.</summary>
    public string? Rejection { get; private set; }

    /// <summary>Why the last poll failed.</summary>
    public string? Failure { get; private set; }

    public bool IsInSync => Peers is not null && Failure is null;

    public async Task PollAsync(NetworkMemberMode mode, WireGuardReport? wireGuard, CancellationToken cancel)
    {
        NetworkMemberReport report = new()
        {
            Address = $"{options.Address}",
            Mode = mode,
            WireGuard = wireGuard,
            PeersDigest = _digest,
        };
        try
        {
            NetworkMembers.NetworkMembersClient client = new(_channel ??= Connect());
            var config = await client.SyncAsync(
                report,
                deadline: DateTime.UtcNow + _timing.MemberCall,
                cancellationToken: cancel
            );
            (Peers, _digest, Failure) = (config.Peers ?? Peers, config.PeersDigest, null);
            _timing = ClusterTiming.OfLease(config.LeaseSeconds);
            Rejection = config.Problem is "" ? null : config.Problem;
        }
        catch (RpcException failure)
        {
            Failure = $"failed to get the peers from {_channel?.Target}: {failure.Reason()}";
            _channel?.Dispose();
            _channel = null;
            await Task.Delay(RetryDelay, time, cancel);
        }
    }

    public void Dispose() => _channel?.Dispose();

    GrpcChannel Connect()
    {
        Uri[] servers = [.. options.Servers];
        var handler = GrpcHandler.Create(_timing.NodeConnect * 2, _timing.MemberCall);
        options.ConfigureConnections?.Invoke(handler);
        return GrpcChannel.ForAddress(
            servers[_server++ % servers.Length],
            new() { HttpHandler = handler, DisposeHttpClient = true }
        );
    }
}
