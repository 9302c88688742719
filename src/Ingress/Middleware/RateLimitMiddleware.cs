using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress.Middleware;

/// <summary>
/// Limits the requests of each client (<see cref="Peers"/>) to an Ingress: 429 for our own annotation (RFC 6585), 503 for
/// those of ingress-nginx, as there. Idle limiters are dropped by the framework.
/// </summary>
sealed class RateLimitMiddleware(RequestDelegate next, RateLimitMiddleware.Limiter limiter)
{
    public static bool IsUsedBy(Contracts.Route route) => route is not { RateLimit: 0, ClientLimits.Count: 0 };

    static RateLimitPartition<Limit> Partition(Limit limit) =>
        limit.PeriodSeconds == 0
            ? RateLimitPartition.GetConcurrencyLimiter(limit, static each => new() { PermitLimit = each.Requests })
            : RateLimitPartition.GetTokenBucketLimiter(limit, static each => new()
                {
                    TokenLimit = each.Burst,
                    TokensPerPeriod = 1,
                    ReplenishmentPeriod = TimeSpan.FromSeconds((double)each.PeriodSeconds / each.Requests),
                });

    public async Task InvokeAsync(HttpContext context)
    {
        var entry = context.Entry();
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
                leases.Add(limiter.Buckets.AttemptAcquire(limit));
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

    /// <summary>For all routes. Its timer wakes the process ten times a second, so it is made when a route first needs it.</summary>
    public sealed class Limiter : IDisposable
    {
        public PartitionedRateLimiter<Limit> Buckets { get; } = PartitionedRateLimiter.Create<Limit, Limit>(Partition);

        public void Dispose() => Buckets.Dispose();
    }

    public readonly record struct Limit(
        string Ingress,
        string Client,
        int Requests,
        int PeriodSeconds,
        int Burst,
        int Status
    );
}
