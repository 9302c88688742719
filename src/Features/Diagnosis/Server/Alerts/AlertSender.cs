using System.Net.Sockets;
using System.Text;
using Orchestrator.Contracts.Dialing;
using Orchestrator.Diagnosis.Alerts;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Routes;

namespace Orchestrator.ControlPlane.Alerts;

/// <param name="IsRefusal">The receiver works, but does not take this content.</param>
sealed record SendFailure(string Reason, bool IsRefusal = false)
{
    public override string ToString() => Reason;
}

/// <summary>Makes one request to a receiver.</summary>
static class AlertSender
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <returns>Null if it was accepted. Never an exception's message or the response's text, which may quote the URL.</returns>
    public static async Task<SendFailure?> SendAsync(
        ClusterState state,
        Receiver receiver,
        AlertRequest content,
        CancellationToken token
    )
    {
        if (state.IsCopy())
            return new(ClusterCopy.Reason);
        if (ReceiverSecret.UrlOf(state, receiver) is not { } url)
            return new(ReceiverSecret.Invalid(receiver));
        var dialer = DialerOf(state);
        return await SendAsync(dialer, url, content, token) is { } failure
            ? failure with
            {
                Reason = failure.Reason + dialer.Via(url),
            }
            : null;
    }

    static Dialer DialerOf(ClusterState state) =>
        Dialer.External with
        {
            IsInternal = address => ClusterAddresses.Of(state).Contains(address),
        };

    static async Task<SendFailure?> SendAsync(Dialer dialer, Uri url, AlertRequest content, CancellationToken token)
    {
        using HttpClient client = new(
            dialer.CreateHandler(new() { AllowAutoRedirect = false, ActivityHeadersPropagator = null })
        );
        client.Timeout = Timeout;
        using HttpRequestMessage request = new(content.Body is null ? HttpMethod.Get : HttpMethod.Post, url);
        if (content.Body is not null)
            request.Content = new StringContent(content.Body, Encoding.UTF8, content.ContentType);
        request.Headers.Add("User-Agent", "orchd");
        foreach (var (name, value) in content.Headers)
            request.Headers.Add(name, value);
        if (url.UserInfo is { Length: > 0 } user)
            request.Headers.Authorization = new(
                "Basic",
                Convert.ToBase64String(
                    Encoding.UTF8.GetBytes(Uri.UnescapeDataString(user.Contains(':') ? user : user + ":"))
                )
            );
        try
        {
            using var response = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, token);
            var code = (int)response.StatusCode;
            return response.IsSuccessStatusCode
                ? null
                : new(
                    $"it responds with HTTP {code}{(code / 100 == 3 ? ", and redirects are not followed" : "")}",
                    IsRefusal: code is 400 or 413 or 422
                );
        }
        catch (HttpRequestException failure)
        {
            return new(
                failure switch
                {
                    { HttpRequestError: HttpRequestError.NameResolutionError } => "its host name does not resolve",
                    { HttpRequestError: HttpRequestError.SecureConnectionError } =>
                        "the TLS handshake fails; the server's system must trust its certificate",
                    { StatusCode: { } status } => $"the tunnel is refused with HTTP {(int)status}",
                    { InnerException: SocketException socket } => $"the connection fails ({socket.SocketErrorCode})",
                    _ => $"the request fails ({failure.HttpRequestError})",
                }
            );
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            return new($"it does not respond within {Timeout.TotalSeconds} s");
        }
    }

    /// <summary>Whether the receiver, or the proxy for it, accepts a connection. Nothing is sent.</summary>
    public static async Task<bool> CanConnectAsync(ClusterState state, Receiver receiver, CancellationToken token)
    {
        if (ReceiverSecret.UrlOf(state, receiver) is not { } url)
            return false;
        var proxy = DialerOf(state).ProxyFor(url);
        if (proxy is { IsValid: false })
            return false;
        var next = proxy?.Url ?? url;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(token);
        timeout.CancelAfter(Timeout);
        try
        {
            await using var connection = await Dialer.Direct.OpenStreamAsync(
                new(next.IdnHost, next.Port),
                timeout.Token
            );
            return true;
        }
        catch (Exception failure)
            when (failure is SocketException or OperationCanceledException && !token.IsCancellationRequested)
        {
            return false;
        }
    }
}
