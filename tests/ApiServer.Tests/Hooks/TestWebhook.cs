using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Orchestrator.Testing.Clusters;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests.Hooks;

/// <summary>
/// An HTTPS server. As an admission webhook it responds with the JSON in the object's annotation that is named like
/// the request's path, in which a patch is a plain array.
/// </summary>
sealed class TestWebhook : IAsyncDisposable
{
    public static readonly X509Certificate2 Authority = Issue("ca", null, isAuthority: true);

    static readonly X509Certificate2 Serving = Issue("hook", Authority);

    WebApplication _app = null!; // set at the start

    public int Port => new Uri(_app.Urls.Single()).Port;

    /// <summary>The path and the <c>request</c> of each review.</summary>
    public ConcurrentQueue<(string Path, JsonNode Request)> Reviews { get; } = [];

    /// <summary>By path, for objects without an annotation.</summary>
    public ConcurrentDictionary<string, string> Responses { get; } = [];

    public static string Bundle(X509Certificate2? anchor = null) =>
        Convert.ToBase64String(Encoding.ASCII.GetBytes((anchor ?? Authority).ExportCertificatePem()));

    public static async Task<TestWebhook> StartAsync(
        NetworkNamespace? network = null,
        X509Certificate2? certificate = null,
        RequestDelegate? serve = null
    )
    {
        var socket = network is null
            ? null
            : await network.NewSocketAsync(AddressFamily.InterNetwork, SocketType.Stream);
        socket?.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration();
        builder.WebHost.UseSockets(sockets =>
            sockets.CreateBoundListenSocket = at => socket ?? SocketTransportOptions.CreateDefaultBoundListenSocket(at)
        );
        builder.WebHost.ConfigureKestrel(kestrel =>
            kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(certificate ?? Serving, tls =>
                {
                    tls.ClientCertificateMode = ClientCertificateMode.AllowCertificate;
                    tls.AllowAnyClientCertificate();
                }))
        );
        var webhook = new TestWebhook { _app = builder.Build() };
        webhook._app.UseWebSockets().Run(serve ?? webhook.ReviewAsync);
        await webhook._app.StartAsync();
        return webhook;
    }

    /// <summary>For 127.0.0.1 and the Service default/hook.</summary>
    public static X509Certificate2 Issue(string name, X509Certificate2? issuer, bool isAuthority = false, int days = 1)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        names.AddDnsName($"{name}.default.svc");
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256)
        {
            CertificateExtensions = { names.Build(), new X509BasicConstraintsExtension(isAuthority, false, 0, true) },
        };
        var signer = X509SignatureGenerator.CreateForECDsa(issuer?.GetECDsaPrivateKey() ?? key);
        var now = DateTimeOffset.UtcNow;
        return request
            .Create(
                issuer?.SubjectName ?? request.SubjectName,
                signer,
                now.AddDays(-2),
                now.AddDays(days),
                Guid.NewGuid().ToByteArray()
            )
            .CopyWithPrivateKey(key);
    }

    /// <summary>Makes this server the one pod of the Service default/hook.</summary>
    public async Task PublishAsync(ApiClient api)
    {
        await api.PostAsync(Samples.Pods, Samples.Pod("hook", ""","nodeName":"n1" """));
        await api.PostAsync(
            "/api/v1/namespaces/default/services",
            """{"metadata":{"name":"hook"},"spec":{"ports":[{"port":443}]}}"""
        );
        await api.PostAsync(
            "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices",
            $$$"""
            {"metadata":{"name":"hook","labels":{"kubernetes.io/service-name":"hook"}},"addressType":"IPv4",
             "ports":[{"port":{{{Port}}}}],"endpoints":[{"addresses":["192.0.2.1"],"targetRef":{"kind":"Pod","name":"hook"}}]}
            """
        );
    }

    /// <summary>An entry of a configuration, for namespaces and all in them. The real server writes other objects itself.</summary>
    /// <param name="changes">A merge patch.</param>
    public JsonObject Entry(string path, string changes = "{}") =>
        ApiMachinery.Patching.MergePatch.Apply(
            JsonNode
                .Parse(
                    $$"""
                    {"name":"{{path}}.example.com","sideEffects":"None","admissionReviewVersions":["v1"],"timeoutSeconds":30,
                     "rules":[{"operations":["*"],"apiGroups":["*"],"apiVersions":["*"],"resources":["*/*"],"scope":"Namespaced"},
                      {"operations":["*"],"apiGroups":[""],"apiVersions":["*"],"resources":["namespaces"]}],
                     "clientConfig":{"url":"https://127.0.0.1:{{Port}}/{{path}}","caBundle":"{{Bundle()}}"} }
                    """
                )!
                .AsObject(),
            JsonNode.Parse(changes)
        );

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync(new CancellationToken(canceled: true));
        await _app.DisposeAsync();
    }

    async Task ReviewAsync(HttpContext http)
    {
        var review = (await JsonNode.ParseAsync(http.Request.Body))!;
        var (path, request) = (http.Request.Path.Value![1..], review["request"]!);
        Reviews.Enqueue((path, request.DeepClone()));
        var script = (request["object"] ?? request["oldObject"])?.At($"metadata.annotations.{path}")
            ?? Responses.GetValueOrDefault(path, "{}");
        if (script == "hang")
            await Task.Delay(Timeout.Infinite, http.RequestAborted);
        var response = JsonNode.Parse(script)!; // anything else makes a 500
        response["uid"] ??= request.At("uid");
        response["allowed"] ??= true;
        if (response["patch"] is JsonArray patch)
            (response["patch"], response["patchType"]) = (
                Convert.ToBase64String(Encoding.UTF8.GetBytes(patch.ToJsonString())),
                "JSONPatch"
            );
        await http.Response.WriteAsJsonAsync(
            new
            {
                apiVersion = review.At("apiVersion"),
                kind = "AdmissionReview",
                response,
            }
        );
    }
}
