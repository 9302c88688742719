using System.Net.WebSockets;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.DynamicAdmission;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Rest;
using Orchestrator.ApiServer.Streams.Spdy;
using Orchestrator.Model.Pods;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Streams;

/// <summary><c>pods/portforward</c>. Each TCP connection is a data stream and an error stream, and one call to the node.</summary>
sealed class PortForwardHandler(RequestPipeline pipeline, ClusterStore store, INodeGateway nodes) : IRestHandler
{
    const string SpdyProtocol = "portforward.k8s.io",
        TunnelProtocol = $"SPDY/3.1+{SpdyProtocol}";

    /// <summary>Of the plain WebSocket protocol, whose base64 variant needs one ASCII character for each channel.</summary>
    const int MaxPorts = 32;

    public bool IsLongRunning => true;

    public bool Handles(RestRequest request) => request.IsForPod() && request.Subresource == "portforward";

    public async Task HandleAsync(RestRequest request)
    {
        var (http, pod) = (request.Http, await request.PodAsync(store));
        var connect = ConnectRequest.Forward(
            pod.Namespace,
            pod.Name,
            http.Request.Query.ContainsKey("ports") ? PortsOf(request) : []
        );
        http.Response.Warn(await pipeline.AdmitConnectAsync(request.Caller, connect, request.Token));
        var target = new Target(pod, pod.Node());
        if (!http.WantsWebSocket())
        {
            await using var transport = await http.AcceptSpdyAsync(SpdyProtocol);
            await OverSpdyAsync(transport, target, request.Token);
            return;
        }

        var protocol = http.WebSocketProtocol(TunnelProtocol, WebSocketChannels.V4, WebSocketChannels.V4Base64);
        var ports = protocol == TunnelProtocol ? [] : PortsOf(request);
        using var socket = await http.AcceptWebSocketAsync(protocol);
        if (protocol == TunnelProtocol)
        {
            await using var tunnel = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
            await OverSpdyAsync(tunnel, target, request.Token);
            return;
        }

        using var connection = new WebSocketChannels(socket, protocol, 2 * ports.Count, request.Token);
        await connection.RunAsync(() => Task.WhenAll(ports.Zip(connection.Channels.Chunk(2), OverChannelsAsync)));

        async Task OverChannelsAsync(int port, ClientStream[] pair)
        {
            pair[1].EndInput();
            foreach (var channel in pair)
                await channel.WriteAsync((byte[])[(byte)port, (byte)(port >> 8)]);
            await ForwardAsync(target, port, pair[0], pair[1], connection.Closed);
        }
    }

    static List<int> PortsOf(RestRequest request)
    {
        var texts = request.Http.Request.Query["ports"].ToString().Split(',', StringSplitOptions.RemoveEmptyEntries);
        return texts.Length is 0 or > MaxPorts
            ? throw ApiException.BadRequest($"the query parameter ports must name 1 to {MaxPorts} ports")
            :
            [
                .. texts.Select(text =>
                    PodLookup.PortOf(text) ?? throw ApiException.BadRequest($"invalid port \"{text}\"")
                ),
            ];
    }

    async Task OverSpdyAsync(Stream transport, Target target, CancellationToken token)
    {
        using var connection = new SpdyConnection(transport, token);
        await connection.RunAsync(async () =>
        {
            // A stream without its partner stays here, where it counts against the connection's limit.
            Dictionary<string, SpdyStream> unpaired = [];
            List<Task> running = [];
            try
            {
                while (true)
                {
                    var stream = await connection.AcceptAsync(connection.Closed);
                    if (stream.Type == "error")
                        stream.EndInput();
                    if (stream.Type is not ("data" or "error") || stream.Header("requestid") is not { Length: > 0 } id)
                        throw new InvalidDataException("a stream has no type or no request id");
                    if (unpaired.TryAdd(id, stream) || !unpaired.Remove(id, out var first))
                        continue;
                    if (first.Type == stream.Type)
                        throw new InvalidDataException($"a request has two {stream.Type} streams");
                    var (data, error) = stream.Type == "data" ? (stream, first) : (first, stream);
                    running.RemoveAll(task => task.IsCompletedSuccessfully);
                    running.Add(ServePairAsync(connection, target, data, error));
                }
            }
            finally
            {
                connection.Abort();
                await Task.WhenAll(running);
            }
        });
    }

    async Task ServePairAsync(SpdyConnection connection, Target target, SpdyStream data, SpdyStream error)
    {
        using var abandoned = CancellationTokenSource.CreateLinkedTokenSource(connection.Closed);
        var forwarding = PodLookup.PortOf(data.Header("port")) is { } port
            ? ForwardAsync(target, port, data, error, abandoned.Token)
            : error.WriteAsync("the port must be a number from 1 to 65535"u8.ToArray());
        try
        {
            await Task.WhenAny(forwarding, data.Reset);
            await abandoned.CancelAsync();
            await forwarding;
            await data.CloseAsync();
            await error.CloseAsync();
        }
        catch (Exception failure) when (ClientConnection.IsDisconnect(failure))
        {
            connection.Abort();
        }
    }

    async Task ForwardAsync(Target target, int port, ClientStream data, ClientStream error, CancellationToken token)
    {
        try
        {
            await using var call = await nodes.StartAsync(target.Node, target.Pod.ForwardCall(port), token);
            await call.RelayAsync(
                async sending =>
                {
                    await foreach (var piece in data.ReadAsync(sending))
                        await call.WriteAsync(UnsafeByteOperations.UnsafeWrap(piece), sending);
                    await call.FinishAsync(sending);
                },
                piece => data.WriteAsync(piece.Memory),
                token
            );
        }
        catch (Exception failure)
            when (failure is OperationCanceledException or RpcException && token.IsCancellationRequested)
        {
            // The client has given up this connection.
        }
        catch (RpcException failure)
        {
            await error.WriteAsync(
                Encoding.UTF8.GetBytes(
                    $"error forwarding port {port} to pod {target.Pod.Name}: {failure.Status.Detail}"
                )
            );
        }
        finally
        {
            data.EndInput();
        }
    }

    sealed record Target(Pod Pod, string Node);
}
