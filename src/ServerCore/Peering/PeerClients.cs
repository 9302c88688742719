using System.Collections.Concurrent;
using Grpc.Core;
using Grpc.Net.Client;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Nodes;

namespace Orchestrator.ServerCore.Peering;

/// <summary>One channel to each other server, kept open.</summary>
public sealed class PeerClients(CredentialFiles credentials, ClusterTiming? timing = null) : IDisposable
{
    /// <summary>The largest answer that is taken: all objects of a full transaction as they were stored, and some room.</summary>
    const int MaxMessageBytes = 16 << 20;

    readonly ConcurrentDictionary<Uri, GrpcChannel> _channels = new();

    public ClusterTiming Timing { get; } = timing ?? ClusterTiming.Default;

    public Peer.PeerClient At(Uri address) => new(Channel(address));

    public GrpcChannel Channel(Uri address) => _channels.GetOrAdd(address, Open);

    /// <exception cref="RpcException">The server did not respond in time, or rejected the call.</exception>
    internal async Task<ServerStatus> StatusAsync(ServerInfo server, CancellationToken token) =>
        await new Maintenance.MaintenanceClient(Channel(new Uri(server.Api))).StatusAsync(new StatusRequest(), deadline: DateTime.UtcNow + Timing.PeerCall, cancellationToken: token);

    internal async Task<bool> RespondsAsync(ServerInfo? server, CancellationToken token)
    {
        if (server is null) return false;
        try
        {
            await StatusAsync(server, token);
            return true;
        }
        catch (RpcException) when (!token.IsCancellationRequested)
        {
            return false;
        }
    }

    public void Dispose()
    {
        foreach (var channel in _channels.Values) channel.Dispose();
    }

    GrpcChannel Open(Uri address)
    {
        var handler = GrpcHandler.Create(Timing.PeerConnect, Timing.PeerPing);
        credentials.Secure(handler);
        return GrpcChannel.ForAddress(address, new GrpcChannelOptions { HttpHandler = handler, DisposeHttpClient = true, MaxReceiveMessageSize = MaxMessageBytes });
    }
}
