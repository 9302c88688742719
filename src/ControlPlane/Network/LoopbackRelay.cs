using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Services;
using Orchestrator.ServerCore;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Network;

/// <summary>
/// Pods can't reach a server that listens on loopback, as that of <c>orchd dev</c> does. This passes their connections on
/// from the address of the node's pod bridge.
/// </summary>
sealed partial class LoopbackRelay(ClusterStore store, ControlPlaneOptions options, ILogger<LoopbackRelay> log)
    : BackgroundService
{
    const int IpLevel = 0,
        FreeBind = 15; // ip(7)

    /// <summary>Null until this server's node has its pod addresses.</summary>
    public static IPEndPoint? AddressIn(ClusterState state, ControlPlaneOptions options) =>
        DnsServiceReconciler.GatewayOf(state.Find<Node>(Node.KindName, "", options.ServerName)) is { } gateway
            ? new(gateway, options.ApiAddress.Port)
            : null;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (!options.ApiAddress.IsLoopback)
            return;
        IPEndPoint? address;
        for (var state = store.Current; (address = AddressIn(state, options)) is null; state = store.Current)
            await store.ChangeAsync(state.Revision, change => change.Key.Kind == Node.KindName, stoppingToken);
        try
        {
            using var listener = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            listener.SetRawSocketOption(IpLevel, FreeBind, BitConverter.GetBytes(1)); // the bridge may not exist yet
            listener.Bind(address);
            listener.Listen();
            while (true)
                _ = RelayAsync(await listener.AcceptAsync(stoppingToken), stoppingToken);
        }
        catch (SocketException failure)
        {
            ListenFailed(address, failure.Message);
        }
    }

    async Task RelayAsync(Socket accepted, CancellationToken token)
    {
        await using var pod = new NetworkStream(accepted, ownsSocket: true);
        using var api = new TcpClient { NoDelay = true };
        try
        {
            accepted.NoDelay = true;
            accepted.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            await api.ConnectAsync(options.ApiAddress.DnsSafeHost, options.ApiAddress.Port, token);
            var server = api.GetStream();
            await await Task.WhenAny(pod.CopyToAsync(server, token), server.CopyToAsync(pod, token));
        }
        catch (Exception ended) when (ended is IOException or SocketException or OperationCanceledException)
        {
            ConnectionFailed(ended.Message);
        }
    }

    [LoggerMessage(2110, LogLevel.Error, "Pods can't reach the API: failed to listen on {Address}: {Problem}")]
    partial void ListenFailed(IPEndPoint address, string problem);

    [LoggerMessage(2111, LogLevel.Debug, "A pod's connection to the API failed: {Problem}")]
    partial void ConnectionFailed(string problem);
}
