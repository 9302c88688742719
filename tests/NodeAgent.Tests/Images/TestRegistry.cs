using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;

namespace Orchestrator.NodeAgent.Tests.Images;

/// <summary>
/// A registry that can misbehave and ask for credentials: what the real one does not do on request.
/// </summary>
sealed class TestRegistry : IAsyncDisposable
{
    const string Token = "secret-token";
    readonly WebApplication _app;
    readonly ConcurrentDictionary<string, byte[]> _blobs = [];
    readonly ConcurrentDictionary<string, (byte[] Content, string Type)> _manifests = [];

    TestRegistry(WebApplication app) => _app = app;

    public string Host => new Uri(_app.Urls.First()).Authority;

    /// <summary>None, Basic or Bearer.</summary>
    public string Authentication { get; set; } = "None";

    public ConcurrentQueue<string> Requests { get; } = new();

    /// <summary>Sees each request first, with the blob that it asks for. True if it has responded.</summary>
    public Func<HttpContext, byte[]?, Task<bool>>? Intercept { get; set; }

    /// <param name="asServer">Speaks HTTP/2, as the cluster's servers do.</param>
    public static async Task<TestRegistry> StartAsync(bool asServer = false)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0,
            port => port.Protocols = asServer ? HttpProtocols.Http2 : HttpProtocols.Http1));
        var app = builder.Build();
        TestRegistry registry = new(app);
        app.Run(registry.AnswerAsync);
        await app.StartAsync();
        return registry;
    }

    /// <summary>Puts an image up under a reference; hands back its manifest's digest.</summary>
    public string Put(string reference, ImageBuilder image)
    {
        Dictionary<string, byte[]> blobs = [];
        var manifest = image.Manifest(blobs);
        foreach (var (digest, blob) in blobs) _blobs[digest] = blob;
        return PutManifest(reference, manifest, "application/vnd.oci.image.manifest.v1+json");
    }

    public string PutManifest(string reference, byte[] manifest, string type)
    {
        var digest = ImageBuilder.DigestOf(manifest);
        _manifests[reference] = _manifests[digest] = (manifest, type);
        return digest;
    }

    /// <summary>Flips one bit in every blob it serves from now on.</summary>
    public void DamageBlobs()
    {
        foreach (var digest in _blobs.Keys.ToList())
        {
            byte[] damaged = [.. _blobs[digest]];
            damaged[damaged.Length / 2] ^= 1;
            _blobs[digest] = damaged;
        }
    }

    /// <summary>Serves another manifest under the same digest.</summary>
    public void ReplaceManifest(string digest, byte[] content) => _manifests[digest] = (content, _manifests[digest].Type);

    async Task AnswerAsync(HttpContext context)
    {
        var path = context.Request.Path.Value!;
        Requests.Enqueue($"{context.Request.Method} {path}{context.Request.QueryString}");
        context.Response.Headers["Docker-Distribution-API-Version"] = "registry/2.0";
        if (Intercept is { } intercept && await intercept(context, _blobs.GetValueOrDefault(path[(path.LastIndexOf('/') + 1)..])))
            return;
        if (path == "/token")
            await TokenAsync(context);
        else if (!IsAllowed(context))
            Challenge(context);
        else if (path.Contains("/manifests/", StringComparison.Ordinal) && _manifests.TryGetValue(path[(path.LastIndexOf('/') + 1)..], out var manifest))
            await SendAsync(context, manifest.Content, manifest.Type);
        else if (path.Contains("/blobs/", StringComparison.Ordinal) && _blobs.TryGetValue(path[(path.LastIndexOf('/') + 1)..], out var blob))
            await SendAsync(context, blob, "application/octet-stream");
        else
            await NotFoundAsync(context);
    }

    bool IsAllowed(HttpContext context) => Authentication switch
    {
        "Basic" => context.Request.Headers.Authorization == "Basic " + Convert.ToBase64String("user:pass"u8),
        "Bearer" => context.Request.Headers.Authorization == "Bearer " + Token,
        _ => true,
    };

    void Challenge(HttpContext context)
    {
        context.Response.StatusCode = 401;
        context.Response.Headers.WWWAuthenticate = Authentication == "Basic"
            ? "Basic realm=\"test\""
            : $"Bearer realm=\"http://{Host}/token\",service=\"a, \\\"quoted\\\" service\",scope=\"repository:web:pull\"";
    }

    async Task TokenAsync(HttpContext context)
    {
        var form = context.Request.HasFormContentType ? await context.Request.ReadFormAsync() : FormCollection.Empty;
        var refreshes = form["grant_type"] == "refresh_token" && form["refresh_token"] == "refresh" && form["scope"] == "repository:web:pull";
        var right = refreshes || context.Request.Query["service"] == "a, \"quoted\" service" && context.Request.Query["scope"] == "repository:web:pull"
            && context.Request.Headers.Authorization == "Basic " + Convert.ToBase64String("user:pass"u8);
        context.Response.StatusCode = right ? 200 : 401;
        await SendAsync(context, Encoding.UTF8.GetBytes($$"""{"token":"{{(right ? Token : "")}}"}"""), "application/json");
    }

    static Task NotFoundAsync(HttpContext context)
    {
        context.Response.StatusCode = 404;
        return SendAsync(context, """{"errors":[{"code":"MANIFEST_UNKNOWN","message":"manifest unknown"}]}"""u8.ToArray(), "application/json");
    }

    static async Task SendAsync(HttpContext context, byte[] content, string type)
    {
        context.Response.ContentType = type;
        context.Response.Headers["Docker-Content-Digest"] = ImageBuilder.DigestOf(content);
        await context.Response.Body.WriteAsync(content);
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();
}
