using System.Buffers;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Orchestrator.Ingress.Listeners;
using Orchestrator.Ingress.Routing;
using Yarp.ReverseProxy.Forwarder;

namespace Orchestrator.Ingress.Forwarding.FastPath;

/// <summary>
/// Carries plain requests to pods over connections of its own, without the objects that the library makes of a request and its answer and takes apart again; they were most of
/// what a request cost. Everything else is forwarded by the library: what has a large body, upgrades, is changed by its route, or goes to a name.
/// </summary>
sealed partial class Forwarder(IHttpForwarder library, PodConnections pods, IngressOptions options, ILogger<Forwarder> log) : IHttpForwarder
{
    // RFC 9113, section 7.
    const int InternalError = 2, Cancelled = 8;

    /// <summary>For the log and the metrics, of a request whose client did not wait for the answer.</summary>
    const int Left = StatusCodes.Status499ClientClosedRequest;

    public ValueTask<ForwarderError> SendAsync(HttpContext context, string destinationPrefix, HttpMessageInvoker httpClient, ForwarderRequestConfig requestConfig, HttpTransformer transformer) =>
        SendAsync(context, destinationPrefix, httpClient, requestConfig, transformer, CancellationToken.None);

    public ValueTask<ForwarderError> SendAsync(HttpContext context, string destinationPrefix, HttpMessageInvoker httpClient, ForwarderRequestConfig requestConfig, HttpTransformer transformer, CancellationToken cancellationToken)
    {
        if (options.UsesFastPath && ReferenceEquals(requestConfig, RouteConfigs.Forwarding) && PlainRequest.Is(context) && pods.Of(destinationPrefix) is { } pod)
        {
            var request = ArrayPool<byte>.Shared.Rent(PlainRequest.MaxBytes);
            var head = request.AsSpan(0, PlainRequest.MaxBytes - (int)(context.Request.ContentLength ?? 0));
            if (PlainRequest.TryWrite(context, destinationPrefix, head, out var length)) return ForwardAsync(context, pod, request, length);
            ArrayPool<byte>.Shared.Return(request);
        }

        return ByLibraryAsync();

        async ValueTask<ForwarderError> ByLibraryAsync()
        {
            await InlineCompletions.LeaveAsync(context);
            var error = await library.SendAsync(context, destinationPrefix, httpClient, requestConfig, WrittenTarget.IsEncoded(context) ? new WrittenTarget.Keeping(transformer) : transformer, cancellationToken);
            // A pod may close before it has read all of a body, as when it refuses it: that says nothing of its health, which goes by this.
            if (error == ForwarderError.RequestBodyDestination) context.Features.Set<IForwarderErrorFeature>(null);
            if (error != ForwarderError.None && context.RequestAborted.IsCancellationRequested && !context.Response.HasStarted) context.Response.StatusCode = Left;
            return error;
        }
    }

    async ValueTask<ForwarderError> ForwardAsync(HttpContext context, PodPool pod, byte[] request, int length)
    {
        var gone = context.RequestAborted;
        var bodyLength = (int)(context.Request.ContentLength ?? 0);
        var exchange = new Exchange(pod, mayRepeat: bodyLength == 0);
        AnswerBody? body = null;
        try
        {
            if (bodyLength > 0 && await ReadBodyAsync(context, request.AsMemory(length, bodyLength)) is { } failure)
                return failure;
            var connection = await exchange.AnswerAsync(request.AsMemory(0, length + bodyLength), gone);
            AnswerHead head;
            while (!TryReadHead(connection, context, out head))
            {
                if (!await connection.FillAsync()) throw new HttpRequestException(HttpRequestError.ResponseEnded, "the pod's response ended prematurely");
            }

            body = new AnswerBody(connection, context.Response);
            await body.CopyAsync(head);
            exchange.End(keepsOpen: head.KeepsOpen && connection.Unread.IsEmpty);
            return ForwarderError.None;
        }
        catch (Exception e) when (e is HttpRequestException or SocketException or ObjectDisposedException or OperationCanceledException or InvalidOperationException or IOException)
        {
            exchange.End(keepsOpen: false);
            return Fail(context, body, e, gone.IsCancellationRequested, exchange.Connection?.IsTimedOut == true);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(request);
        }
    }

    /// <summary>Null on success. A failure is the client's, and does not count against the pod's health.</summary>
    static async ValueTask<ForwarderError?> ReadBodyAsync(HttpContext context, Memory<byte> to)
    {
        try
        {
            await SmallBody.CopyAsync(context, to);
            return null;
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            var error = e is IOException ? ForwarderError.RequestBodyClient : ForwarderError.RequestBodyCanceled;
            context.Features.Set<IForwarderErrorFeature>(new Failure(error, e));
            context.Response.StatusCode = context.RequestAborted.IsCancellationRequested ? Left
                : e is IOException ? StatusCodes.Status400BadRequest
                : StatusCodes.Status408RequestTimeout;
            return error;
        }
    }

    /// <summary>Reads the head of the answer into the client's; false when it has not all come.</summary>
    static bool TryReadHead(PodConnection connection, HttpContext context, out AnswerHead head)
    {
        while (AnswerHead.LengthOf(connection.Unread) is var length and > 0)
        {
            switch (AnswerHead.StatusOf(connection.Unread[..length]))
            {
                case StatusCodes.Status101SwitchingProtocols:
                    throw AnswerHead.NotUnderstood("unexpected 101 Switching Protocols");
                case < StatusCodes.Status200OK:
                    connection.Use(length); // the answer comes after these
                    break;
                default:
                    head = AnswerHead.Read(connection.Unread[..length], context.Request.Method, context.Response);
                    connection.Use(length);
                    return true;
            }
        }

        head = default;
        return false;
    }

    ForwarderError Fail(HttpContext context, AnswerBody? body, Exception e, bool gone, bool timedOut)
    {
        var (error, status) = (body, gone, timedOut) switch
        {
            (null, true, _) => (ForwarderError.RequestCanceled, Left),
            (null, _, true) => (ForwarderError.RequestTimedOut, StatusCodes.Status504GatewayTimeout),
            (null, _, _) => (e is InvalidOperationException ? ForwarderError.ResponseHeaders : ForwarderError.Request, StatusCodes.Status502BadGateway),
            (_, true, _) or (_, _, true) => (ForwarderError.ResponseBodyCanceled, StatusCodes.Status502BadGateway),
            _ => (ForwarderError.ResponseBodyDestination, StatusCodes.Status502BadGateway),
        };
        context.Features.Set<IForwarderErrorFeature>(new Failure(error, e));
        if (!gone) LogFailed(log, context.GetReverseProxyFeature().ProxiedDestination?.Model.Config.Address, error, e.Message);
        if (context.Response.HasStarted || body?.HasBegun == true) BreakOff(context, gone);
        else
        {
            context.Response.Clear();
            context.Response.StatusCode = status;
        }

        return error;
    }

    // The client must not take what it has for the whole.
    static void BreakOff(HttpContext context, bool gone)
    {
        if (context.Features.Get<IHttpResetFeature>() is { } stream) stream.Reset(gone ? Cancelled : InternalError);
        else context.Abort();
    }

    sealed record Failure(ForwarderError Error, Exception? Exception) : IForwarderErrorFeature;

    [LoggerMessage(3020, LogLevel.Debug, "A request to {Pod} failed, {Error}: {Why}")]
    private static partial void LogFailed(ILogger log, string? pod, ForwarderError error, string why);
}
