using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Orchestrator.Ingress.Pods;
using Yarp.ReverseProxy;

namespace Orchestrator.Ingress.Express;

/// <summary>
/// Serves the ordinary requests of connections without TLS before the server makes objects of them: a request that changes nothing, on a route that changes nothing, with a small answer. With the
/// first one that is anything else a connection becomes the server's for good, and the request with it.
/// </summary>
sealed class ExpressLane(ExpressRoutes routes, IProxyStateLookup proxy, PodConnections pods, RequestDurations durations, IngressOptions options)
{
    public RequestDurations Durations => durations;

    /// <param name="proxies">Their connections are the server's: whom their requests are from is in the headers.</param>
    public ConnectionDelegate Use(ConnectionDelegate next, IReadOnlyList<IPNetwork> proxies) => connection =>
        !proxies.Have(connection.RemoteEndPoint) && connection.Features.Get<IConnectionSocketFeature>() is { } client && connection.RemoteEndPoint is IPEndPoint from
            ? ServeAsync(new ExpressClient(this, connection, client.Socket, from.Address), connection, next)
            : next(connection);

    /// <returns>Null where the pipeline has to say what becomes of a request.</returns>
    public ExpressWay? For(OrdinaryRequest request) =>
        !options.Draining.IsCancellationRequested && routes.For(request.Host, request.Path) is { } route && proxy.TryGetCluster(route.Backend, out var backend)
        && PodLoad.Least(backend.DestinationsState.AvailableDestinations) is { } pod && pods.Of(pod.Model.Config.Address) is { } connections
            ? new ExpressWay(route, pod, connections)
            : null;

    static async Task ServeAsync(ExpressClient client, ConnectionContext connection, ConnectionDelegate next)
    {
        var isOver = await client.ServeAsync();
        var begun = client.Begun;
        try
        {
            if (isOver) return;
            if (begun is not null) connection.Features.Set(begun);
            await next(connection);
        }
        finally
        {
            begun?.End();
        }
    }
}
