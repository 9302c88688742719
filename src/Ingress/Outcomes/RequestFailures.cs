using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.AspNetCore.Http.Timeouts;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Ingress.Routing;
using Orchestrator.Model.Outcomes;
using Yarp.ReverseProxy.Forwarder;
using Yarp.ReverseProxy.Model;

namespace Orchestrator.Ingress.Outcomes;

/// <summary>Tells whose fault a failed request is. No message quotes the request or the response.</summary>
static class RequestFailures
{
    /// <summary>A client that leaves sooner has changed its mind.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(1.5);

    /// <returns>Null if it succeeded, or the client is at fault.</returns>
    public static TestFailure? Of(HttpContext context, int status, TimeSpan elapsed) =>
        context.GetForwarderErrorFeature() switch
        {
            null when status / 100 == 3 && RedirectsToItself(context) => new(
                $"{status}, a redirect loop; does the application trust X-Forwarded-Proto?",
                FailureReasons.Application
            ),
            null when status < StatusCodes.Status500InternalServerError => null,
            null => OfStatus(context, status),
            { Error: ForwarderError.NoAvailableDestinations } => new(
                "503, no ready endpoints",
                FailureReasons.NoEndpoints
            ),
            { Error: ForwarderError.RequestCanceled }
                when status == StatusCodes.Status504GatewayTimeout || HasTimedOut(context) => new(
                "504, no response within the route's timeout",
                FailureReasons.NoResponse
            ),
            { Error: ForwarderError.RequestCanceled } when elapsed >= Patience => new(
                $"no response, the client timed out after {elapsed.TotalSeconds:0} s",
                FailureReasons.NoResponse
            ),
            { Error: ForwarderError.RequestTimedOut, Exception.InnerException: TimeoutException } => new(
                "504, the connection timed out",
                FailureReasons.Unreachable
            ),
            { Error: ForwarderError.RequestTimedOut } => new(
                "504, no response within the timeout",
                FailureReasons.NoResponse
            ),
            { Error: ForwarderError.Request or ForwarderError.ResponseHeaders } failure => OfException(
                failure.Exception
            ),
            { Error: ForwarderError.ResponseBodyDestination } => new(
                "the response broke off",
                FailureReasons.BadResponse
            ),
            _ => null,
        };

    // With a cookie, or after a POST, the next request differs.
    static bool RedirectsToItself(HttpContext context) =>
        HttpMethods.IsGet(context.Request.Method)
        && !context.Entry().ChangesPath
        && context.Response.Headers is { Location: [var location], SetCookie.Count: 0 }
        && (location == context.Request.GetEncodedUrl() || location == context.Request.GetEncodedPathAndQuery());

    static bool HasTimedOut(HttpContext context) =>
        context.Features.Get<IHttpRequestTimeoutFeature>()?.RequestTimeoutToken.IsCancellationRequested == true;

    static TestFailure? OfStatus(HttpContext context, int status)
    {
        var route = context.Entry().Route;
        // Scanners provoke these two with odd methods and versions.
        if (
            status is StatusCodes.Status501NotImplemented or StatusCodes.Status505HttpVersionNotsupported
            || status == route.Status
        )
            return null;
        if (context.Features.Get<IReverseProxyFeature>()?.ProxiedDestination is not null)
            return new($"the application responds with {status}", FailureReasons.Application);
        var why = status switch
        {
            _ when context.Features.Get<IngressBudget>() is not null =>
                "its requests in flight, or those of one client, have used their share of --ingress-memory",
            StatusCodes.Status503ServiceUnavailable when route.ConcurrencyLimit > 0 =>
                $"the route's concurrency limit of {route.ConcurrencyLimit} is reached",
            _ when route.Missing > 0 => "a backend Service does not exist",
            _ when route.Access is not null => "the route's authentication service or settings fail",
            _ => "the ingress cannot serve the route; see its log",
        };
        return new($"{status}, {why}", FailureReasons.Ingress);
    }

    static TestFailure OfException(Exception? failure) =>
        ((failure as HttpRequestException)?.HttpRequestError, failure?.GetBaseException()) switch
        {
            (_, SocketException { SocketErrorCode: SocketError.ConnectionRefused }) => new(
                "502, connection refused",
                FailureReasons.Refused
            ),
            (HttpRequestError.NameResolutionError, _) => new(
                "502, the backend's DNS name does not resolve",
                FailureReasons.Unreachable
            ),
            (HttpRequestError.ConnectionError, var cause) => new(
                $"502, {(cause as SocketException)?.Message ?? "the connection timed out"}",
                FailureReasons.Unreachable
            ),
            (HttpRequestError.SecureConnectionError, var cause) => new(
                $"502, the TLS handshake with the backend fails: {cause?.Message}",
                FailureReasons.BadResponse
            ),
            (HttpRequestError.ConfigurationLimitExceeded, _) => new(
                "502, the response's headers are too large",
                FailureReasons.BadResponse
            ),
            (HttpRequestError.ResponseEnded, _) or (_, SocketException or ObjectDisposedException) => new(
                "502, the connection was closed without a response",
                FailureReasons.BadResponse
            ),
            _ => new("502, the response is not valid in the route's protocol", FailureReasons.BadResponse),
        };
}
