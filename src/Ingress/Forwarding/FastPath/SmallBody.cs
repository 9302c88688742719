using System.Buffers;
using Microsoft.AspNetCore.Http;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress.Forwarding.FastPath;

/// <summary>
/// A request body that is awaited whole and sent to the pod with its headers, in one write. It stays unread in
/// Kestrel's buffer, so that a retry or YARP can still send it.
/// </summary>
static class SmallBody
{
    public const int MaxBytes = 8 << 10;

    public static bool IsSmall(HttpRequest request) => request.ContentLength is > 0 and <= MaxBytes;

    /// <summary>Bodies that a mirror records are left to YARP.</summary>
    public static bool CanForward(HttpContext context) =>
        context.Request is var request
        && IsSmall(request)
        && (
            HttpMethods.IsPost(request.Method)
            || HttpMethods.IsPut(request.Method)
            || HttpMethods.IsPatch(request.Method)
        )
        && context.Entry().Route.Mirrors.Count == 0;

    /// <summary>Waits for the whole body and copies it.</summary>
    /// <exception cref="IOException">The client sent less than it declared.</exception>
    /// <exception cref="OperationCanceledException">The client left, or stalled for the idle timeout.</exception>
    public static async ValueTask CopyAsync(HttpContext context, Memory<byte> to)
    {
        var reader = context.Request.BodyReader;
        CancellationTokenSource? idle = null;
        try
        {
            while (true)
            {
                if (!reader.TryRead(out var read))
                {
                    idle ??= CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
                    idle.CancelAfter(RouteConfigs.IdleTimeout);
                    read = await reader.ReadAsync(idle.Token);
                }

                var body = read.Buffer;
                if (!read.IsCompleted)
                {
                    reader.AdvanceTo(body.Start, body.End);
                    continue;
                }

                var isWhole = body.Length == to.Length;
                if (isWhole)
                    body.CopyTo(to.Span);
                reader.AdvanceTo(body.Start, body.End);
                if (isWhole)
                    return;
                throw new IOException("the request body does not match its Content-Length");
            }
        }
        finally
        {
            idle?.Dispose();
        }
    }
}
