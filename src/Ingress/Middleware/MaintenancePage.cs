using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Orchestrator.Ingress.Middleware;

/// <summary>The response of a route in maintenance mode. Source: RFC 9110, section 15.6.4.</summary>
static class MaintenancePage
{
    /// <summary>Crawlers keep their index and come back, and clients that obey it are not gone for long.</summary>
    const string RetryAfterSeconds = "120";

    public static Task WriteAsync(HttpResponse response, string message)
    {
        var page = Encoding.UTF8.GetBytes(
            $"""
            <!doctype html>
            <meta name="viewport" content="width=device-width">
            <title>Maintenance</title>
            <p style="margin: 20vh auto; max-width: 32em; padding: 1em; font: 1.25em sans-serif; white-space: pre-line">{WebUtility.HtmlEncode(
                message
            )}</p>

            """
        );
        response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        response.Headers.RetryAfter = RetryAfterSeconds;
        response.Headers.CacheControl = "no-store";
        response.ContentType = "text/html; charset=utf-8";
        response.ContentLength = page.Length;
        return response.Body.WriteAsync(page).AsTask();
    }
}
