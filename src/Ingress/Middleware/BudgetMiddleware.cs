using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Orchestrator.Ingress.Feed;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress.Middleware;

/// <summary>Sheds the requests of a route or a client that holds its share of the <see cref="IngressBudget"/>.</summary>
sealed class BudgetMiddleware(RequestDelegate next, IngressBudget budget, RequestCounts counts)
{
    public async Task InvokeAsync(HttpContext context)
    {
        var route = counts.Of(context.Entry().Owner);
        var client =
            budget.CountsClients && context.Connection.RemoteIpAddress is { } address ? Peers.NetworkOf(address) : null;
        var isHttp1 = context.Request.Protocol is "HTTP/1.1" or "HTTP/1.0";
        var hasWindow = !isHttp1 && context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody != false;
        var cost = IngressBudget.RequestBytes + (hasWindow ? ProxyHost.StreamWindowBytes : 0);
        if (!budget.TryTake(ref route.HeldBytes, client, cost))
        {
            context.Features.Set(budget); // tells the route's outcome why
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            context.Response.Headers.RetryAfter = "1";
            if (isHttp1)
                context.Response.Headers.Connection = "close"; // or shed clients would use up the connections
            return;
        }

        try
        {
            await next(context);
        }
        finally
        {
            budget.Release(ref route.HeldBytes, client, cost);
        }
    }
}
