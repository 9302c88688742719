using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Net.Http.Headers;
using Orchestrator.Contracts;
using Orchestrator.Ingress.Forwarding;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress.Middleware.Access;

/// <summary>Asks a service whether a request may pass, as nginx's auth_request does: 2xx, 401 or 403.</summary>
sealed partial class ExternalAuthenticator(SideRequests requests, ILogger<ExternalAuthenticator> log)
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>Removes what a client sent under the names that only the service may set.</summary>
    public static void RemoveResponseHeaders(HttpRequest request, ExternalAuth? policy)
    {
        if (policy is not { ResponseHeaders.Count: > 0 })
            return;
        // Authorization stays until the service has seen it, and is then replaced.
        foreach (
            var name in request
                .Headers.Keys.Where(name => IsResponseHeader(name, policy) && !IsCredential(name))
                .ToList()
        )
            request.Headers.Remove(name);
    }

    /// <returns>False with the response set.</returns>
    public async Task<bool> PassesAsync(HttpContext context, ExternalAuth policy)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        timeout.CancelAfter(Timeout);
        try
        {
            using var response = await requests.SendAsync(
                () => Request(context, policy),
                policy.Backend,
                timeout.Token,
                allowed: policy.AllowedRanges
            );
            return Decide(context, policy, response);
        }
        catch (Exception failed)
            when (failed is HttpRequestException or OperationCanceledException or UriFormatException)
        {
            if (!context.RequestAborted.IsCancellationRequested)
                LogFailed(log, context.Entry().Owner, failed.Message);
            context.Response.StatusCode = StatusCodes.Status500InternalServerError;
            return false;
        }
    }

    static bool IsCredential(string name) =>
        name.Equals(HeaderNames.Authorization, StringComparison.OrdinalIgnoreCase)
        || name.Equals(HeaderNames.Cookie, StringComparison.OrdinalIgnoreCase);

    // Many frameworks see no difference between X_User and X-User.
    static bool IsResponseHeader(string name, ExternalAuth policy) =>
        policy.ResponseHeaders.Any(own =>
            own.Replace('_', '-').Equals(name.Replace('_', '-'), StringComparison.OrdinalIgnoreCase)
        );

    static HttpRequestMessage Request(HttpContext context, ExternalAuth policy)
    {
        var request = SideRequests.CopyOf(
            context,
            policy.Method.Length > 0 ? policy.Method : "GET",
            new Uri(NginxVariables.Expand(policy.Url, context, NginxVariables.EscapeForUrl))
        );
        Set("X-Original-URL", "$scheme://$http_host$request_uri");
        Set("X-Original-URI", "$request_uri");
        Set("X-Original-Method", "$request_method");
        Set("X-Sent-From", "nginx-ingress-controller");
        Set("X-Auth-Request-Redirect", policy.RequestRedirect.Length > 0 ? policy.RequestRedirect : "$request_uri");
        foreach (var header in policy.RequestHeaders)
            Set(header.Name, header.Value);
        return request;

        void Set(string name, string value)
        {
            if (request.Headers.NonValidated.Contains(name))
                request.Headers.Remove(name);
            request.Headers.TryAddWithoutValidation(
                name,
                NginxVariables.Expand(value, context).ReplaceLineEndings(" ")
            );
        }
    }

    bool Decide(HttpContext context, ExternalAuth policy, HttpResponseMessage response)
    {
        var headers = response.Headers.NonValidated;
        if (headers.TryGetValues(HeaderNames.SetCookie, out var cookies))
        {
            string[] lines = [.. cookies];
            context.Response.OnStarting(() =>
            {
                if (policy.AlwaysSetCookie || context.Response.StatusCode < StatusCodes.Status400BadRequest)
                    context.Response.Headers.Append(HeaderNames.SetCookie, lines);
                return Task.CompletedTask;
            });
        }

        if (response.IsSuccessStatusCode)
        {
            foreach (var name in policy.ResponseHeaders)
                context.Request.Headers[name] = headers.TryGetValues(name, out var values)
                    ? (string[])[.. values]
                    : null;
            return true;
        }

        switch (response.StatusCode)
        {
            case HttpStatusCode.Unauthorized when policy.SigninUrl.Length > 0:
                context.Response.Redirect(
                    NginxVariables.Expand(policy.SigninUrl, context, NginxVariables.EscapeForUrl)
                );
                break;
            case HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden:
                context.Response.StatusCode = (int)response.StatusCode;
                if (
                    response.StatusCode == HttpStatusCode.Unauthorized
                    && headers.TryGetValues(HeaderNames.WWWAuthenticate, out var challenges)
                )
                    context.Response.Headers.Append(HeaderNames.WWWAuthenticate, (string[])[.. challenges]);
                break;
            default:
                LogFailed(log, context.Entry().Owner, $"it responded with {(int)response.StatusCode}");
                context.Response.StatusCode = StatusCodes.Status500InternalServerError;
                break;
        }

        return false;
    }

    [LoggerMessage(
        3070,
        LogLevel.Warning,
        "The authentication service of Ingress {Ingress} failed, so a request gets 500: {Problem}"
    )]
    private static partial void LogFailed(ILogger log, string ingress, string problem);
}
