using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Orchestrator.Contracts.Dialing;

namespace Orchestrator.Contracts;

/// <summary>
/// The HTTP handler below a channel to one server. It makes its connections itself. Left to Grpc.Net.Client 2.85, a call that comes just as an attempt times
/// out can leave the channel "connecting" for good: the subchannel is idle before its attempt is over, and takes that attempt for the new one.
/// </summary>
public static class GrpcHandler
{
    /// <summary>Calls that wait for a connection get an attempt each, one after the other. Within this time they share the fate of the one before.</summary>
    static readonly TimeSpan Shared = TimeSpan.FromMilliseconds(20);

    /// <summary>A call that gets no connection ends as Unavailable, with an <see cref="HttpRequestException"/> of <see cref="HttpRequestError.ConnectionError"/>.</summary>
    /// <param name="connectTimeout">For TCP; TLS has as long again.</param>
    /// <param name="silence">After this long without a word amid a call the server is pinged, and has as long again to answer; null for never.</param>
    public static SocketsHttpHandler Create(TimeSpan connectTimeout, TimeSpan? silence = null)
    {
        long timedOut = 0;
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            EnableMultipleHttp2Connections = true, // a server takes a hundred calls on each
            ConnectTimeout = connectTimeout * 2,
            ConnectCallback = (asked, token) => ConnectAsync(asked.DnsEndPoint, token),
        };
        if (silence is { } quiet) (handler.KeepAlivePingDelay, handler.KeepAlivePingTimeout) = (quiet, quiet);
        return handler;

        async ValueTask<Stream> ConnectAsync(DnsEndPoint server, CancellationToken token)
        {
            if (Stopwatch.GetElapsedTime(timedOut) < Shared) throw new SocketException((int)SocketError.TimedOut);
            using var time = CancellationTokenSource.CreateLinkedTokenSource(token);
            time.CancelAfter(connectTimeout);
            try
            {
                return await Dialer.Direct.OpenStreamAsync(new(server.Host, server.Port), time.Token);
            }
            catch (OperationCanceledException)
            {
                timedOut = Stopwatch.GetTimestamp();
                throw new SocketException((int)SocketError.TimedOut);
            }
        }
    }
}
