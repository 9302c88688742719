using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress.Middleware;

/// <summary>
/// Limits the requests of each client (<see cref="Peers"/>) to an Ingress: 429 for our own annotation (RFC 6585), 503 for
/// those of ingress-nginx, as there. Idle limiters are dropped by the framework.
/// </summary>
sealed class RateLimitMiddleware(RequestDelegate next) : IDisposable
{
    /// <summary>Its timer wakes the process ten times a second, so it is made when a route first needs it.</summary>
    readonly Lazy<PartitionedRateLimiter<Limit>> _limiter = new(() =>
        PartitionedRateLimiter.Create<Limit, Limit>(Partition)
    );

    public Task InvokeAsync(HttpContext context) =>
        // The limiter has one lock for all, so other routes keep away from it.
        context.Entry().Route
            is { RateLimit: 0, ClientLimits.Count: 0 }
            ? next(context)
            : LimitAsync(context, context.Entry());

    public void Dispose()
    {
        if (_limiter.IsValueCreated)
            _limiter.Value.Dispose();
    }

    static RateLimitPartition<Limit> Partition(Limit limit) =>
        limit.PeriodSeconds == 0
            ? RateLimitPartition.GetConcurrencyLimiter(limit, static each => new() { PermitLimit = each.Requests })
            : RateLimitPartition.GetTokenBucketLimiter(limit, static each => new()
                {
                    TokenLimit = each.Burst,
                    TokensPerPeriod = 1,
                    ReplenishmentPeriod = TimeSpan.FromSeconds((double)each.PeriodSeconds / each.Requests),
                });

    async Task LimitAsync(HttpContext context, RouteEntry entry)
    {
        var (route, address) = (entry.Route, context.Connection.RemoteIpAddress);
        var client = Peers.NetworkOf(address);
        var limits = route
            .ClientLimits.Where(each => !each.Exempt.Have(address))
            .Select(each => new Limit(
                entry.Owner,
                client,
                each.Requests,
                each.PeriodSeconds,
                each.Burst,
                StatusCodes.Status503ServiceUnavailable
            ));
        if (route.RateLimit > 0)
            limits = limits.Prepend(
                new(entry.Owner, client, route.RateLimit, 1, route.RateLimit, StatusCodes.Status429TooManyRequests)
            );
        List<RateLimitLease> leases = [];
        try
        {
            foreach (var limit in limits)
            {
                leases.Add(_limiter.Value.AttemptAcquire(limit));
                if (leases[^1].IsAcquired)
                    continue;
                context.Response.StatusCode = limit.Status;
                context.Response.Headers.RetryAfter = "1";
                return;
            }

            await next(context);
        }
        finally
        {
            leases.ForEach(lease => lease.Dispose());
        }
    }

    readonly record struct Limit(string Ingress, string Client, int Requests, int PeriodSeconds, int Burst, int Status);
}
