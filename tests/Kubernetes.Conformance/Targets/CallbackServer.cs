using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Orchestrator.Kubernetes.Conformance.Targets;

/// <summary>The HTTPS server in this process that API servers call as a webhook or an extension server.</summary>
public sealed class CallbackServer
{
    readonly ConcurrentDictionary<string, Func<JsonObject, Task<JsonObject>>> _handlers = new();

    CallbackServer(IPEndPoint endpoint, string caBundle) => (Endpoint, CaBundle) = (endpoint, caBundle);

    /// <summary>Its certificate is also valid for this Service in the namespace "default".</summary>
    public static string ServiceName { get; } = $"webhook-{RandomNumberGenerator.GetHexString(6, lowercase: true)}";

    public IPEndPoint Endpoint { get; }

    public string CaBundle { get; }

    public static async Task<CallbackServer> StartAsync(Target target)
    {
        var certificate = SelfSigned(target.CallbackAddress);
        var socket = await target.NewSocketAsync(target.CallbackAddress.AddressFamily);
        socket.Bind(new IPEndPoint(target.CallbackAddress, 0));
        var server = new CallbackServer(
            (IPEndPoint)socket.LocalEndPoint!,
            Convert.ToBase64String(Encoding.ASCII.GetBytes(certificate.ExportCertificatePem()))
        ); // it is bound

        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder
            .WebHost.UseKestrelCore()
            .UseSockets(sockets => sockets.CreateBoundListenSocket = _ => socket)
            .ConfigureKestrel(kestrel =>
                kestrel.Listen(server.Endpoint, listen =>
                    listen.UseHttps(
                        new Microsoft.AspNetCore.Server.Kestrel.Https.HttpsConnectionAdapterOptions
                        {
                            ServerCertificate = certificate,
                        }
                    )
                )
            );
        var app = builder.Build();
        app.Run(server.ServeAsync);
        await app.StartAsync();
        target.OnStop(app.DisposeAsync);
        return server;
    }

    public static X509Certificate2 SelfSigned(IPAddress address)
    {
        using var key = RSA.Create(2048);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(address);
        names.AddDnsName($"{ServiceName}.default.svc");
        return new CertificateRequest("CN=conformance", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
        {
            CertificateExtensions = { names.Build() },
        }.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(1));
    }

    public void Map(string path, Func<JsonObject, Task<JsonObject>> handler) => _handlers[path] = handler;

    /// <summary>Serves admission or conversion reviews.</summary>
    /// <param name="respond">From the review's <c>request</c> to its <c>response</c>, without the uid.</param>
    /// <returns>The webhook's <c>clientConfig</c>.</returns>
    public JsonObject Webhook(Func<JsonNode, Task<JsonObject>> respond)
    {
        var path = $"/{Guid.NewGuid():N}";
        Map(path, async review =>
            Yaml(
                "apiVersion: $0, kind: $1, response: $2",
                review["apiVersion"],
                review["kind"],
                (await respond(review.Node("request"))).With("uid: $0", review.At("request.uid"))
            )
        );
        return Yaml("url: $0, caBundle: $1", $"https://{Endpoint}{path}", CaBundle);
    }

    async Task ServeAsync(HttpContext http)
    {
        if (!_handlers.TryGetValue($"{http.Request.Path}", out var handler))
        {
            http.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        var body = HttpMethods.IsGet(http.Request.Method) ? null : await JsonNode.ParseAsync(http.Request.Body);
        http.Response.ContentType = ApiClient.Json;
        await http.Response.WriteAsync((await handler(body?.AsObject() ?? [])).ToJsonString());
    }
}
