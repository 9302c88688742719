using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Orchestrator.ApiMachinery.Discovery;
using Orchestrator.ApiMachinery.OpenApi;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Documents;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Prometheus;
using Orchestrator.Contracts;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Rest;

/// <summary>Version, health, metrics, discovery and OpenAPI.</summary>
sealed class NonResourceEndpoints(ClusterStore store, ApiServerOptions options, PrometheusEndpoint metrics)
{
    const string OpenApiV3 = "/openapi/v3/";

    readonly ConditionalWeakTable<ResourceRegistry, OpenApiDocuments> _openApi = [];

    public Task ServeAsync(HttpContext http, string path, ResourceRegistry registry)
    {
        if (!HttpMethods.IsGet(http.Request.Method))
            throw RequestPaths.NotAllowed();
        var (response, accept) = (http.Response, http.Request.Headers.Accept.ToString());
        return path switch
        {
            "/version" => response.WriteJsonAsync(Version()),
            "/metrics" => metrics.ServeOwnAsync(http, registry, KubernetesVersion.Of(options.Version)),
            PrometheusEndpoint.Path => metrics.ServeAsync(http),
            "/readyz" when store.Leader is null => TextAsync(response, 503, "no leader is elected"),
            "/healthz" or "/livez" or "/readyz" => TextAsync(response, 200, "ok"),
            "/openapi/v2" when accept.Contains("protobuf", StringComparison.Ordinal) => BytesAsync(
                response,
                OpenApi().V2Protobuf(),
                "application/com.github.proto-openapi.spec.v2.v1.0+protobuf"
            ),
            "/openapi/v2" => BytesAsync(response, OpenApi().V2Json()),
            "/openapi/v3" => BytesAsync(response, OpenApi().V3Index()),
            _ when path.StartsWith(OpenApiV3, StringComparison.Ordinal) => GroupSchemasAsync(
                http,
                OpenApi(),
                path[OpenApiV3.Length..]
            ),
            _ => DiscoveryAsync(response, path, accept, registry),
        };

        OpenApiDocuments OpenApi() => OpenApiOf(registry);
    }

    internal OpenApiDocuments OpenApiOf(ResourceRegistry registry) =>
        _openApi.GetValue(registry, each => new OpenApiDocuments(each));

    // kubectl needs the document for every create and apply, and keeps it on disk if it may.
    static Task GroupSchemasAsync(HttpContext http, OpenApiDocuments documents, string groupVersion)
    {
        var document = documents.V3(groupVersion) ?? throw RequestPaths.NoSuchPath();
        if (http.Request.Query["hash"] == documents.HashOf(document))
            http.Response.Headers.CacheControl = "private, max-age=31536000, immutable";
        return BytesAsync(http.Response, document);
    }

    JsonObject Version() =>
        new()
        {
            ["major"] = "1",
            ["minor"] = "34",
            ["gitVersion"] = KubernetesVersion.Of(options.Version),
            ["gitCommit"] = BuildInfo.Commit,
            ["gitTreeState"] =
                BuildInfo.Commit.Length == 0 ? ""
                : BuildInfo.IsDirty ? "dirty"
                : "clean",
            ["buildDate"] = "",
            ["goVersion"] = "",
            ["compiler"] = "dotnet",
            ["platform"] = $"linux/{(RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "arm64" : "amd64")}",
        };

    // A client that gets another version of aggregated discovery than it asked for finds no resources at all.
    internal static async Task DiscoveryAsync(
        HttpResponse response,
        string path,
        string accept,
        ResourceRegistry registry,
        Func<string?, Task<JsonObject?>>? find = null
    )
    {
        var aggregated = MediaRange
            .Parse(path is "/api" or "/apis" ? accept : "")
            .FirstOrDefault(range => range is { IsJson: true, As: "APIGroupDiscoveryList", Version: "v2" or "v2beta1" })
            ?.Version;
        var document = (find is null ? DiscoveryDocuments.Find(registry, path, aggregated) : await find(aggregated))
            ?? throw RequestPaths.NoSuchPath();
        await (
            aggregated is null
                ? response.WriteJsonAsync(document)
                : response.WriteJsonAsync(
                    document,
                    contentType: $"application/json;g=apidiscovery.k8s.io;v={aggregated};as=APIGroupDiscoveryList"
                )
        );
    }

    static Task TextAsync(HttpResponse response, int code, string text)
    {
        (response.StatusCode, response.ContentType) = (code, "text/plain; charset=utf-8");
        return response.WriteAsync(text);
    }

    static async Task BytesAsync(HttpResponse response, byte[] body, string contentType = "application/json")
    {
        (response.ContentType, response.ContentLength) = (contentType, body.Length);
        await response.BodyWriter.WriteAsync(body);
    }
}
