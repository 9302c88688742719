using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Orchestrator.ApiServer.DynamicAdmission;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Rest;
using Orchestrator.Contracts.Security;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Streams;

/// <summary>
/// <c>pods/proxy</c> and <c>services/proxy</c>. A request travels in a Forward call of its own, because a server without
/// an agent has no route to pods.
/// </summary>
sealed class ProxyHandler(RequestPipeline pipeline, ClusterStore store, INodeGateway nodes) : IRestHandler
{
    public bool IsLongRunning => true;

    public bool Handles(RestRequest request) => request is { Subresource: "proxy", Kind.Group: "" };

    public async Task HandleAsync(RestRequest request)
    {
        var (http, token) = (request.Http, request.Token);
        var connect = new ConnectRequest(
            request.Kind.Plural,
            "proxy",
            request.Namespace,
            request.Name,
            new() { ["path"] = request.Tail }
        );
        http.Response.Warn(await pipeline.AdmitConnectAsync(request.Caller, connect, token));
        var target = ProxyTarget.Of(request, await store.ReadAsync(token));
        // Relative links need the slash.
        if (request is { Tail: "", Http.Request.Method: "GET" or "HEAD" } && !http.IsUpgrade())
        {
            http.Response.Redirect($"{http.Request.Path}/{http.Request.QueryString}", permanent: true);
            return;
        }

        http.AllowSlowClient();
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size)
            size.MaxRequestBodySize = null; // it is streamed, never held
        await using var call = await nodes.StartAsync(
            target.Pod.Node(),
            target.Pod.ForwardCall(target.Port, toPodIp: true),
            token
        );
        using var client = new HttpMessageInvoker(HandlerOver(call));
        var path = new PathString(request.Tail.Length == 0 ? "/" : request.Tail).ToUriComponent();
        // The host is never resolved: the connection is the call to the node.
        using var message = ProxyMessages.RequestFor(http, $"{target.Scheme}://localhost:{target.Port}{path}");
        await ProxyRelay.RunAsync(
            http,
            () => client.SendAsync(message, token),
            location => ProxyMessages.ThroughProxy(location, request),
            token
        );
    }

    static SocketsHttpHandler HandlerOver(NodeCall call)
    {
        var connections = 0;
        return new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,
            MaxResponseDrainSize = 0,
            RequestHeaderEncodingSelector = (_, _) => Encoding.UTF8,
            // The client retries a request that got no response, and the pod may have acted on it.
            ConnectCallback = (_, _) =>
                Interlocked.Increment(ref connections) == 1
                    ? ValueTask.FromResult<Stream>(new NodeCallStream(call))
                    : throw new IOException("the pod closed the connection without a response"),
            SslOptions =
            {
                // As upstream: no CA is known for pods. The call's own TLS already leads to the right one.
                CertificateChainPolicy = OfflineChain.Policy(),
                RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
            },
        };
    }
}
