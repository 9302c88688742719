using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Rest;
using Orchestrator.ApiServer.Streams;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Aggregation;

/// <summary>Passes requests on to the servers of APIServices, and serves the documents that list their groups.</summary>
sealed class ApiServiceProxy(
    ClusterStore store,
    RequestPipeline pipeline,
    ExtensionServers servers,
    MergedDiscovery discovery,
    NonResourceEndpoints local,
    FlowControl flow,
    IHostApplicationLifetime lifetime
) : IApiProxy
{
    const string OpenApi = "/openapi/v3";

    public bool Handles(string path) =>
        ApiService
            .Remote(store.Current)
            .Any(each => path is "/apis" or OpenApi || path == $"/apis/{each.Group}" || Serves(each, path));

    public Task ServeAsync(HttpContext http, Caller caller, RequestAttributes access)
    {
        var (path, remote) = ($"{http.Request.Path.Value}".TrimEnd('/'), ApiService.Remote(store.Current).ToList());
        if (remote.Find(each => Serves(each, path)) is { } service)
            return ProxyAsync(http, caller, service);
        if (!HttpMethods.IsGet(http.Request.Method))
            throw RequestPaths.NotAllowed();
        return flow.RunAsync(http, caller, () =>
            path == OpenApi
                ? http.Response.WriteJsonAsync(OpenApiIndex(remote))
                : NonResourceEndpoints.DiscoveryAsync(
                    http.Response,
                    path,
                    http.Request.Headers.Accept.ToString(),
                    pipeline.Registry,
                    aggregated => discovery.FindAsync(pipeline.Registry, remote, path, aggregated)
                )
        );
    }

    static bool Serves(ApiService service, string path) =>
        new PathString(path).StartsWithSegments($"/apis/{service.ApiVersion}", StringComparison.Ordinal)
        || path == $"{OpenApi}/apis/{service.ApiVersion}";

    JsonNode OpenApiIndex(List<ApiService> remote)
    {
        var index = JsonNode.Parse(local.OpenApiOf(pipeline.Registry).V3Index())!; // an object
        foreach (var service in remote.Where(each => each.IsAvailable))
            index["paths"]?[$"apis/{service.ApiVersion}"] = new JsonObject
            {
                ["serverRelativeURL"] = $"{OpenApi}/apis/{service.ApiVersion}",
            };
        return index;
    }

    async Task ProxyAsync(HttpContext http, Caller caller, ApiService service)
    {
        if (!service.IsAvailable)
            throw ApiException.Unavailable(
                $"APIService {service.Stored.Name} is not available: {service.Available?.Message ?? "it has not been probed yet"}"
            );
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(
            http.RequestAborted,
            lifetime.ApplicationStopping
        );
        // The path is decoded already. Decoded once more, it could name something else than was authorized.
        var path = new PathString(
            http.Request.Path.Value?.Replace("%", "%25", StringComparison.Ordinal)
        ).ToUriComponent();
        http.AllowSlowClient();
        await ProxyRelay.RunAsync(http, SendAsync, relocate: null, ended.Token);

        async Task<HttpResponseMessage> SendAsync()
        {
            var response = await servers.SendAsync(
                service,
                caller,
                url => ProxyMessages.RequestFor(http, url + path),
                ended.Token
            );
            if ((int)response.StatusCode is < 300 or >= 400 || !response.Headers.NonValidated.Contains("Location"))
                return response;
            response.Dispose(); // the client would follow it with its credentials
            throw new ApiException(502, "", "the backend attempted to redirect this request, which is not permitted");
        }
    }
}
