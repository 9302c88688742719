using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Ingress.Routing;
using Orchestrator.Model.Outcomes;

namespace Orchestrator.Ingress.Listeners;

/// <summary>
/// Turns away connections of a client that has too many already, so that nobody takes them all by saying a byte now and then on each. Websockets and HTTP/3 count as well. Trusted proxies are exempt:
/// theirs are those of many clients.
/// </summary>
/// <param name="budget">The connections of all clients and ports together.</param>
sealed partial class ClientConnections(IngressOptions options, int budget, ILogger log)
{
    /// <summary>A tenth of those that a port takes: enough for the many behind one address of a provider or a company.</summary>
    public const int Most = ProxyHost.MaxConnections / 10;

    /// <summary>Milliseconds between two lines of the log: a flood is not to fill it.</summary>
    const long BetweenLines = 60_000;

    readonly ConcurrentDictionary<string, int> _open = new(StringComparer.Ordinal);
    readonly int _mostOfOne = int.Min(options.MostOfOneClient, budget / 4);
    readonly int _warnedOf = int.Min(budget, ProxyHost.MaxConnections);
    long _nextLine;
    int _total;

    /// <summary>Counts what comes in by a listener; a load balancer has to have said by then whom a connection is from.</summary>
    public void Use(ListenOptions listen)
    {
        listen.Use(next => connection => CountAsync(connection, () => next(connection)));
        ((IMultiplexedConnectionBuilder)listen).Use(next => connection => CountAsync(connection, () => next(connection)));
    }

    async Task CountAsync(BaseConnectionContext connection, Func<Task> serve)
    {
        var total = Interlocked.Increment(ref _total);
        Measure(total);
        try
        {
            if (total <= budget) await ServeAsync(connection, serve);
            else connection.Abort(new ConnectionAbortedException("the ingress has too many connections"));
        }
        finally
        {
            Measure(Interlocked.Decrement(ref _total));
        }
    }

    // In steps of one percent, so that few connections pay for it.
    void Measure(int total)
    {
        if (total > 0 && total % int.Max(1, _warnedOf / 100) == 0)
            options.Outcomes.For(LimitChecks.IngressConnections, retention: TimeSpan.MaxValue).Measured(total, _warnedOf);
    }

    async Task ServeAsync(BaseConnectionContext connection, Func<Task> serve)
    {
        if (connection.RemoteEndPoint is not IPEndPoint peer || options.ProxyHeadersFrom.Have(peer))
        {
            await serve();
            return;
        }

        var client = Peers.NetworkOf(peer.Address);
        var open = _open.AddOrUpdate(client, 1, static (_, before) => before + 1);
        try
        {
            if (open <= _mostOfOne)
            {
                await serve();
                return;
            }

            Tell(peer.Address);
            connection.Abort(new ConnectionAbortedException("its client has too many connections"));
        }
        finally
        {
            Leave(client);
        }
    }

    void Leave(string client)
    {
        var left = _open.AddOrUpdate(client, 0, static (_, before) => before - 1);
        if (left == 0) _open.TryRemove(KeyValuePair.Create(client, 0)); // unless another one has come meanwhile
    }

    void Tell(IPAddress client)
    {
        var (now, next) = (Environment.TickCount64, Volatile.Read(ref _nextLine));
        if (now >= next && Interlocked.CompareExchange(ref _nextLine, now + BetweenLines, next) == next) LogRefused(log, client, _mostOfOne);
        options.Outcomes.For(DependencyChecks.ClientConnections, retention: TimeSpan.FromSeconds(20)).Failed($"{client} has its share of {_mostOfOne}");
    }

    [LoggerMessage(3040, LogLevel.Warning, "{Client} has {Most} open connections, and further ones are rejected; if it is a proxy, have it send the PROXY protocol or X-Forwarded-For")]
    private static partial void LogRefused(ILogger log, IPAddress client, int most);
}
