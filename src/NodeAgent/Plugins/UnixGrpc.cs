using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;

namespace Orchestrator.NodeAgent.Plugins;

/// <summary>Calls a plugin on its socket. Each call connects by itself, so a restarted plugin needs no care.</summary>
static class UnixGrpc
{
    /// <param name="what">Begins the message of a failure.</param>
    /// <exception cref="PluginException">The plugin is not there, is too slow, or returns an error.</exception>
    public static async Task<T> CallAsync<T>(
        string socket,
        string what,
        Func<GrpcChannel, CallOptions, AsyncUnaryCall<T>> call,
        TimeSpan timeout,
        CancellationToken cancel
    )
    {
        using var channel = Open(socket);
        try
        {
            using var running = call(
                channel,
                new CallOptions(deadline: DateTime.UtcNow + timeout, cancellationToken: cancel)
            );
            return await running;
        }
        catch (RpcException e)
        {
            cancel.ThrowIfCancellationRequested();
            var isLocal = e.Status.DebugException is not null;
            var why =
                e.StatusCode == StatusCode.DeadlineExceeded ? $"no response in {timeout.TotalSeconds} s"
                : e.Status.DebugException is { } cause ? $"{socket} is unreachable: {cause.GetBaseException().Message}"
                : $"{e.StatusCode}: {e.Status.Detail}";
            throw new PluginException($"{what} failed: {why}", isLocal ? StatusCode.Unavailable : e.StatusCode);
        }
    }

    public static GrpcChannel Open(string socket)
    {
        SocketsHttpHandler handler = new()
        {
            UseProxy = false,
            ConnectCallback = (_, token) => ConnectAsync(socket, token),
        };
        return GrpcChannel.ForAddress(
            "http://localhost",
            new GrpcChannelOptions { HttpHandler = handler, DisposeHttpClient = true }
        );
    }

    public static async ValueTask<Stream> ConnectAsync(string path, CancellationToken cancel)
    {
        Socket socket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancel);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}

sealed class PluginException(string message, StatusCode code) : IOException(message)
{
    public StatusCode Code => code;
}
