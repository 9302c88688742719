using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.Contracts.Dialing;
using Orchestrator.Reconcile.Routes;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Webhooks;

/// <summary>Calls webhooks and extension API servers over pooled HTTPS connections.</summary>
public sealed class WebhookClient(ClusterStore store, INodeGateway nodes, TimeProvider clock) : IDisposable
{
    /// <summary>Enough for the conversion of a page of objects.</summary>
    const int MaxResponseBytes = 32 << 20;

    /// <summary>To one pod. Each takes one of the 512 calls that its node serves at a time.</summary>
    const int MaxConnections = 64;

    /// <summary>How many endpoints of a Service are tried while none accepts a connection.</summary>
    const int MaxEndpoints = 3;

    /// <summary>Each rotation of a CA leaves a pool behind. Those that are dropped are left to the garbage collector.</summary>
    const int MaxPools = 256;

    static readonly HttpRequestOptionsKey<Backend> BackendKey = new(nameof(Backend));

    readonly ConcurrentDictionary<(BackendTls Tls, bool IsUrl), HttpMessageInvoker> _pools = [];

    Dialer UrlDialer =>
        Dialer.External with
        {
            IsInternal = address => ClusterAddresses.Of(store.Current).Contains(address),
        };

    /// <exception cref="WebhookException">There was no JSON object with a success code in time.</exception>
    public Task<JsonObject> PostAsync(ClientConfig config, JsonObject review, TimeSpan timeout, CancellationToken token)
    {
        var body = Encoding.UTF8.GetBytes(review.ToJsonString());
        return CallAsync(
            config,
            url => new HttpRequestMessage(HttpMethod.Post, $"{url}?timeout={timeout.TotalSeconds:0}s")
            {
                Headers = { Accept = { new("application/json") } },
                Content = new ByteArrayContent(body) { Headers = { ContentType = new("application/json") } },
            },
            null,
            timeout,
            token
        );
    }

    /// <inheritdoc cref="PostAsync"/>
    internal async Task<JsonObject> CallAsync(
        ClientConfig config,
        Func<string, HttpRequestMessage> create,
        SslStreamCertificateContext? certificate,
        TimeSpan timeout,
        CancellationToken token
    )
    {
        using var deadline = new CancellationTokenSource(timeout, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(token, deadline.Token);
        HttpRequestMessage? sent = null;
        try
        {
            using var response = await SendAsync(config, url => sent = create(url), certificate, either.Token);
            if (!response.IsSuccessStatusCode)
                throw new WebhookException($"the server responded with status {(int)response.StatusCode}");
            await response.Content.LoadIntoBufferAsync(MaxResponseBytes, either.Token);
            var json = JsonBody.Parse(await response.Content.ReadAsByteArrayAsync(either.Token), out _);
            return json as JsonObject ?? throw new WebhookException("the response is not a JSON object");
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            var via = config.Service is null && sent?.RequestUri is { } url ? UrlDialer.Via(url) : "";
            throw new WebhookException(
                $"https://{sent?.Headers.Host}{sent?.RequestUri?.PathAndQuery}: context deadline exceeded: no response within {timeout.TotalSeconds:0}s{via}"
            );
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or ApiException)
        {
            throw new WebhookException($"reading the response: {failure.GetBaseException().Message}");
        }
    }

    /// <summary>Returns when the response's headers have arrived.</summary>
    /// <param name="create">Makes the request from the base URL, once for each endpoint that is tried.</param>
    /// <exception cref="WebhookException">There was no response.</exception>
    internal async Task<HttpResponseMessage> SendAsync(
        ClientConfig config,
        Func<string, HttpRequestMessage> create,
        SslStreamCertificateContext? certificate,
        CancellationToken token
    )
    {
        var (backends, host, path) = Resolve(config);
        if (_pools.Count > MaxPools)
            _pools.Clear();
        BackendTls tls = new(config.CaBundle, config.SkipsVerification, certificate);
        var pool = _pools.GetOrAdd((tls, config.Service is null), key => NewPool(key.Tls, key.IsUrl));
        for (var i = 0; ; i++)
        {
            try
            {
                var request = create(
                    new UriBuilder("https", backends[i].Host, backends[i].Port).Uri.GetLeftPart(UriPartial.Authority)
                        + path
                );
                request.Headers.Host = host; // also the name that TLS verifies
                request.Version = request.Headers.Contains("Upgrade") ? HttpVersion.Version11 : HttpVersion.Version20;
                request.Options.Set(BackendKey, backends[i]);
                return await pool.SendAsync(request, token);
            }
            catch (Exception failure)
                when (failure
                        is HttpRequestException
                            or IOException
                            or FormatException
                            or OperationCanceledException { InnerException: TimeoutException }
                )
            {
                var isUnsent =
                    failure
                    is OperationCanceledException
                        or HttpRequestException
                        {
                            HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.SecureConnectionError
                        };
                if (!isUnsent || i == backends.Length - 1)
                    throw new WebhookException($"https://{host}{path}: {failure.GetBaseException().Message}");
            }
        }
    }

    public void Dispose()
    {
        foreach (var pool in _pools.Values)
            pool.Dispose();
    }

    (Backend[] Backends, string Host, string Path) Resolve(ClientConfig config)
    {
        if (config.Check("clientConfig").ToList() is [var (field, problem), ..])
            throw new WebhookException($"{field}: {problem}");
        if (config.Service is not { } service)
        {
            var url = new Uri(config.Url!); // checked above
            return ([new Backend(url.IdnHost, url.Port)], url.Authority, url.AbsolutePath);
        }

        return Backend.Of(service, store.Current) switch
        {
            null => throw new WebhookException($"service \"{service.Name}\" not found with port {service.Port}"),
            [] => throw new WebhookException($"no endpoints available for service \"{service.Name}\""),
            var ready => ([.. ready.Shuffle().Take(MaxEndpoints)], $"{service.Host}:{service.Port}", service.Path),
        };
    }

    HttpMessageInvoker NewPool(BackendTls tls, bool isUrl)
    {
        SocketsHttpHandler handler = new()
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,
            RequestHeaderEncodingSelector = (_, _) => Encoding.UTF8,
            MaxConnectionsPerServer = MaxConnections,
            EnableMultipleHttp2Connections = true,
            ConnectTimeout = TimeSpan.FromSeconds(30),
            // Without pings, every call would wait on a shared connection whose peer has vanished.
            KeepAlivePingDelay = TimeSpan.FromSeconds(15),
            SslOptions = tls.ToOptions(),
        };
        if (isUrl)
            return new(UrlDialer.CreateHandler(handler));
        handler.ConnectCallback = (context, token) =>
        {
            context.InitialRequestMessage.Options.TryGetValue(BackendKey, out var backend);
            return backend!.ConnectAsync(nodes, token); // every request has one
        };
        return new(new Contracts.ConnectionResetHandler(handler));
    }
}
