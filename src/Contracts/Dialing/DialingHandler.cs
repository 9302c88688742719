using System.Net;
using System.Text;

namespace Orchestrator.Contracts.Dialing;

/// <summary>Sends HTTP requests over a dialer's connections, and names the proxy in their errors.</summary>
sealed class DialingHandler : DelegatingHandler
{
    readonly Dialer _dialer;

    public DialingHandler(Dialer dialer, SocketsHttpHandler settings)
        : base(new ConnectionResetHandler(settings))
    {
        _dialer = dialer;
        settings.UseProxy = dialer.Proxies?.All.Any() == true;
        settings.Proxy = new ProxyChoice(dialer);
        settings.ConnectCallback = ConnectAsync;
    }

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        HttpResponseMessage response;
        try
        {
            response = await base.SendAsync(request, cancellationToken);
        }
        catch (HttpRequestException failure) when (Via() is [_, ..] via)
        {
            // Without an inner exception, because callers show the innermost message.
            var message = failure.GetBaseException().Message.TrimEnd('.') + via;
            throw new HttpRequestException(failure.HttpRequestError, message, null, failure.StatusCode);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested && Via() is [_, ..] via)
        {
            throw new HttpRequestException(HttpRequestError.ConnectionError, $"the connection timed out{via}");
        }

        // Outside a tunnel, the error may be the proxy's own.
        if (!response.IsSuccessStatusCode && request.RequestUri?.Scheme == Uri.UriSchemeHttp)
            response.ReasonPhrase += Via();
        return response;

        string Via() => request.RequestUri is { } url ? _dialer.Via(url) : ""; // redirects change it
    }

    ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancel)
    {
        var request = context.InitialRequestMessage;
        var url = request.RequestUri!; // it is being sent
        DialTarget target = new(context.DnsEndPoint.Host, context.DnsEndPoint.Port, url.Scheme);
        var isTunnel = request.Method == HttpMethod.Connect;
        var proxy = isTunnel ? _dialer.Proxies?.All.FirstOrDefault(each => each.Url == url) : _dialer.ProxyFor(url);
        if (proxy is null || (proxy.Url.IdnHost, proxy.Url.Port) != (target.Host.Trim('[', ']'), target.Port))
            return _dialer.OpenStreamAsync(target, cancel);
        if (!proxy.IsValid)
            throw new IOException("the variable is not an http, https or socks5 URL");
        // The framework would wait for a challenge, which some proxies never send.
        if (isTunnel && proxy.Credential is { } login)
            request.Headers.ProxyAuthorization ??= new(
                "Basic",
                Convert.ToBase64String(Encoding.UTF8.GetBytes($"{login.UserName}:{login.Password}"))
            );
        return (_dialer with { Guard = null }).OpenStreamAsync(target, cancel);
    }

    sealed class ProxyChoice(Dialer dialer) : IWebProxy, ICredentials
    {
        public ICredentials? Credentials
        {
            get => this;
            set => throw new NotSupportedException("the credentials are those of the proxy variables");
        }

        public Uri? GetProxy(Uri destination) => dialer.ProxyFor(destination)?.Url;

        public bool IsBypassed(Uri host) => GetProxy(host) is null;

        public NetworkCredential? GetCredential(Uri uri, string authType) =>
            dialer.Proxies?.All.FirstOrDefault(each => each.Url == uri && each.Credential is not null)?.Credential;
    }
}
