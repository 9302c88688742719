using System.Globalization;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.ApiServer.Rest;
using Orchestrator.Contracts;
using Orchestrator.Model.Pods;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Streams;

/// <summary><c>pods/log</c>.</summary>
sealed class LogHandler(ClusterStore store, INodeGateway nodes) : IRestHandler
{
    /// <summary>Older than any log, and within the range of a date.</summary>
    const long MaxSinceSeconds = 100L * 365 * 24 * 3600;

    public bool IsLongRunning => true;

    public bool Handles(RestRequest request) => request.IsForPod() && request.Subresource == "log";

    public async Task HandleAsync(RestRequest request)
    {
        var (options, limit) = (OptionsOf(request), AtLeast(request, "limitBytes", 1) ?? long.MaxValue);
        var pod = await request.PodAsync(store);
        options.Container = request.ContainerOf(pod);
        if (pod.Spec.NodeName is not { Length: > 0 } node)
        {
            request.Http.Response.StatusCode = StatusCodes.Status204NoContent;
            return;
        }

        await using var call = await nodes.StartAsync(node, new Call { Logs = options }, request.Token);
        try
        {
            await RespondAsync(call, request, options.Follow, limit);
        }
        catch (RpcException failure)
            when (failure.StatusCode == StatusCode.FailedPrecondition && WhyNoLog(pod, options) is { } why)
        {
            throw ApiException.BadRequest(why);
        }
    }

    static async Task RespondAsync(NodeCall call, RestRequest request, bool follows, long limit)
    {
        var (http, token) = (request.Http, request.Token);
        using var reading = CancellationTokenSource.CreateLinkedTokenSource(token);
        var protocol = http.WantsWebSocket() ? http.WebSocketProtocol(OutputSocket.Binary, OutputSocket.Base64) : null;
        var first = call.ReceiveAsync(reading.Token).AsTask();
        await first; // an error still gets its status code

        if (protocol is null)
        {
            var body = http.Response.BodyWriter;
            http.AllowSlowClient();
            http.Response.ContentType = "text/plain";
            if (follows)
                await body.FlushAsync(token);
            await CopyAsync(async text => await body.WriteAsync(text, token));
            return;
        }

        using var socket = await http.AcceptWebSocketAsync(protocol);
        using var connection = new OutputSocket(socket, protocol, token);
        await using var onClose = connection.Closed.Register(reading.Cancel);
        await connection.RunAsync(async () =>
        {
            await connection.SendAsync(default); // as upstream, an empty message says that the log is open
            await CopyAsync(connection.SendAsync);
        });

        async Task CopyAsync(Func<ReadOnlyMemory<byte>, Task> write)
        {
            for (var data = await first; data is not null; data = await call.ReceiveAsync(reading.Token))
            {
                var text = data.Memory[..(int)Math.Min(data.Length, limit)];
                if (!text.IsEmpty)
                    await write(text);
                if ((limit -= text.Length) == 0)
                    return;
            }
        }
    }

    static LogsRequest OptionsOf(RestRequest request)
    {
        var options = new LogsRequest
        {
            Namespace = request.Namespace,
            Pod = request.Name,
            Follow = request.Flag("follow"),
            Previous = request.Flag("previous"),
            Timestamps = request.Flag("timestamps"),
            Nanoseconds = true,
            ConfirmOpen = true,
        };
        if (request.Query("stream") is not ("" or "All"))
            throw Invalid(request, "stream", "Forbidden: stdout and stderr can't be read separately");
        if (AtLeast(request, "tailLines", 0) is { } lines)
            options.TailLines = lines;
        if (AtLeast(request, "sinceSeconds", 1) is { } seconds)
            options.SinceSeconds = Math.Min(seconds, MaxSinceSeconds);
        if (request.Query("sinceTime") is not { Length: > 0 } text)
            return options;
        if (options.HasSinceSeconds)
            throw Invalid(
                request,
                "sinceTime",
                "Forbidden: at most one of `sinceTime` or `sinceSeconds` may be specified"
            );
        if (
            !text.Contains('T', StringComparison.Ordinal)
            || !DateTimeOffset.TryParse(
                text,
                CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal,
                out var since
            )
        )
            throw ApiException.BadRequest($"sinceTime must be a time such as 2026-01-02T15:04:05Z, not \"{text}\"");
        options.SinceUnixSeconds = since.ToUnixTimeSeconds();
        return options;
    }

    static long? AtLeast(RestRequest request, string name, int least) =>
        request.Number(name) is var number && number < least
            ? throw Invalid(request, name, $"Invalid value: {number}: must be at least {least}")
            : number;

    static ApiException Invalid(RestRequest request, string field, string message) =>
        ApiException.Invalid("", "PodLogOptions", request.Name, [FieldError.Invalid(field, message)]);

    /// <summary>The kubelet's words for a container without that log, which tools and scripts look for.</summary>
    static string? WhyNoLog(Pod pod, LogsRequest options)
    {
        var status = pod.Status.AllContainers().FirstOrDefault(each => each.Name == options.Container);
        var container = $"container \"{options.Container}\" in pod \"{pod.Name}\"";
        if (status?.LastState.Terminated is not null)
            return null;
        if (options.Previous)
            return $"previous terminated {container} not found";
        return (status is null ? pod.Status.Phase == PodPhase.Pending : status.State.Waiting is not null)
            ? $"{container} is waiting to start: {status?.State.Waiting?.Reason ?? "ContainerCreating"}"
            : null;
    }
}
