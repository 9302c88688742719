using Microsoft.AspNetCore.Http;
using Orchestrator.Ingress.Feed;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress.Middleware;

/// <summary>
/// Counts a request for its Ingress, also one that waits or is refused further in. Where so many are under way that the Ingress allows no more, it is answered with 503: what
/// is overloaded gets no better by more.
/// </summary>
sealed class ConcurrencyMiddleware(RequestDelegate next, RequestCounts counts)
{
    public async Task InvokeAsync(HttpContext context)
    {
        var count = counts.Of(context.Entry().Owner);
        var underWay = count.Begin();
        try
        {
            if (context.Entry().Route.ConcurrencyLimit is > 0 and var most && underWay > most)
            {
                context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
                context.Response.Headers.RetryAfter = "1";
                return;
            }

            await next(context);
        }
        finally
        {
            count.End();
        }
    }
}
