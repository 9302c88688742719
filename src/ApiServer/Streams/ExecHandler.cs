using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.DynamicAdmission;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Rest;
using Orchestrator.ApiServer.Streams.Spdy;
using Orchestrator.Contracts;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Streams;

/// <summary><c>pods/exec</c> and <c>pods/attach</c>: checks the request, upgrades it, and finds the command's streams.</summary>
sealed class ExecHandler(RequestPipeline pipeline, ClusterStore store, INodeGateway nodes, TimeProvider clock)
    : IRestHandler
{
    /// <summary>For a SPDY client to open the streams that its request named.</summary>
    static readonly TimeSpan StreamCreationTimeout = TimeSpan.FromSeconds(30);

    /// <summary>In the order of the WebSocket channels.</summary>
    static readonly string[] StreamTypes = ["stdin", "stdout", "stderr", "error", "resize"];

    public bool IsLongRunning => true;

    public bool Handles(RestRequest request) => request.IsForPod() && request.Subresource is "exec" or "attach";

    public async Task HandleAsync(RestRequest request)
    {
        var pod = await request.PodAsync(store);
        var start = new ExecStart
        {
            Namespace = pod.Namespace,
            Pod = pod.Name,
            Container = request.ContainerOf(pod),
            Stdin = request.Flag("stdin"),
            Tty = request.Flag("tty"),
            Attach = request.Subresource == "attach",
        };
        var command = new RemoteCommand(nodes, pod.Node(), start, clock);
        if (!start.Attach)
            start.Command.AddRange(request.Http.Request.Query["command"].OfType<string>());
        if (!start.Attach && start.Command.Count == 0)
            throw ApiException.BadRequest("you must specify at least one command for the container");

        var connect = ConnectRequest.Exec(start, request.Flag("stdout"), request.Flag("stderr"));
        request.Http.Response.Warn(await pipeline.AdmitConnectAsync(request.Caller, connect, request.Token));

        var wanted = StreamTypes.Take(3).Where(request.Flag).ToHashSet();
        if (start.Tty)
            wanted.Remove("stderr"); // a terminal has one output
        if (wanted.Count == 0)
            throw ApiException.BadRequest("you must specify at least 1 of stdin, stdout, stderr");
        wanted.UnionWith(start.Tty ? ["error", "resize"] : ["error"]);
        await (
            request.Http.WantsWebSocket()
                ? OverWebSocketAsync(request, command, wanted)
                : OverSpdyAsync(request, command, wanted)
        );
    }

    static async Task OverWebSocketAsync(RestRequest request, RemoteCommand command, HashSet<string> wanted)
    {
        var protocol = request.Http.WebSocketProtocol(
            WebSocketChannels.V5,
            WebSocketChannels.V4,
            WebSocketChannels.V4Base64,
            WebSocketChannels.V1,
            WebSocketChannels.V1Base64
        );
        using var socket = await request.Http.AcceptWebSocketAsync(protocol);
        using var connection = new WebSocketChannels(socket, protocol, StreamTypes.Length, request.Token);
        var streams = StreamTypes.Zip(connection.Channels).Where(each => wanted.Contains(each.First)).ToDictionary();
        foreach (var unused in connection.Channels.Except(streams.Values))
            unused.EndInput();
        await connection.RunAsync(async () =>
        {
            // Clients wait for an empty message as the sign that the streams are ready.
            await streams[StreamTypes.Skip(1).First(wanted.Contains)].WriteAsync(default);
            await command.RunAsync(
                connection,
                streams,
                reportsStatus: protocol is WebSocketChannels.V5 or WebSocketChannels.V4 or WebSocketChannels.V4Base64
            );
        });
    }

    static async Task OverSpdyAsync(RestRequest request, RemoteCommand command, HashSet<string> wanted)
    {
        await using var transport = await request.Http.AcceptSpdyAsync(WebSocketChannels.V4);
        using var connection = new SpdyConnection(transport, request.Token);
        await connection.RunAsync(async () =>
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(connection.Closed);
            timeout.CancelAfter(StreamCreationTimeout);
            Dictionary<string, ClientStream> streams = [];
            while (streams.Count < wanted.Count)
            {
                var stream = await connection.AcceptAsync(timeout.Token);
                if (!wanted.Contains(stream.Type) || !streams.TryAdd(stream.Type, stream))
                    await stream.CloseAsync();
            }

            await command.RunAsync(connection, streams, reportsStatus: true);
        });
    }
}
