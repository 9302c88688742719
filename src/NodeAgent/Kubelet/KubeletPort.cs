using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Supervision;

namespace Orchestrator.NodeAgent.Kubelet;

/// <summary>Serves the kubelet's endpoints over HTTPS. A server reviews every request; without one, none is served.</summary>
/// <param name="server">The client of the current session; null between sessions.</param>
sealed partial class KubeletPort(
    NodeAgentOptions options,
    int port,
    KubeletApi api,
    Func<Nodes.NodesClient?> server,
    TimeProvider time,
    ILogger log
)
{
    const int MaxConnections = 256;

    /// <summary>Reviews share the session's connection, whose streams logs and exec need too.</summary>
    const int MaxRequests = 16;

    static readonly TimeSpan ReviewTimeout = TimeSpan.FromSeconds(10);

    int _requests;

    public async Task RunAsync(CancellationToken cancel)
    {
        using var certificate = SelfSigned();
        var context = SslStreamCertificateContext.Create(certificate, null, offline: true);
        TlsHandshakeCallbackOptions tls = new()
        {
            OnConnection = _ => new(new SslServerAuthenticationOptions { ServerCertificateContext = context }),
        };
        var builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        builder.Services.AddSingleton<IHostLifetime>(new NoSignals());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                kestrel.AddServerHeader = false;
                kestrel.Limits.MaxConcurrentConnections = MaxConnections;
                foreach (var address in new[] { options.Address, options.LocalAddress }.Distinct())
                    kestrel.Listen(address, port, listen =>
                    {
                        listen.Protocols = HttpProtocols.Http1;
                        listen.UseHttps(tls);
                    });
            });
        NetworkNamespace home = new(options.NetworkNamespace);
        builder.WebHost.UseSockets(sockets =>
            sockets.CreateBoundListenSocket = endpoint =>
                home.Run(() => SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint))
        );
        await using var app = builder.Build();
        app.Run(ServeAsync);
        await app.StartAsync(cancel);
        await Task.Delay(Timeout.InfiniteTimeSpan, time, cancel);
    }

    async Task ServeAsync(HttpContext http)
    {
        Response response;
        try
        {
            response =
                Interlocked.Increment(ref _requests) > MaxRequests
                    ? Error(429, $"the node serves {MaxRequests} requests at a time")
                    : await RespondAsync(http.Request, http.RequestAborted);
        }
        catch (Exception failure) when (failure is RpcException or ObjectDisposedException)
        {
            response = Error(503, "no server responded to authorize the request");
        }
        catch (Exception failure) when (!http.RequestAborted.IsCancellationRequested)
        {
            LogFailed(log, failure, http.Request.Path);
            response = Error(500, "the request failed; see the agent's log");
        }
        finally
        {
            Interlocked.Decrement(ref _requests);
        }

        (http.Response.StatusCode, http.Response.ContentType) = (response.Status, response.ContentType);
        await http.Response.Body.WriteAsync(response.Body, http.RequestAborted);
    }

    async Task<Response> RespondAsync(HttpRequest http, CancellationToken cancel)
    {
        if (
            $"{http.Headers.Authorization}".Split(' ', 2, StringSplitOptions.TrimEntries) is not [var scheme, var token]
            || !scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase)
        )
            return Error(401, "Unauthorized: send a bearer token");
        if (KubeletEndpoint.Find(http.Path.Value) is not { } endpoint)
            return Error(404, KubeletEndpoint.NotFoundMessage);
        if (!HttpMethods.IsGet(http.Method))
            return Error(405, "only GET is allowed");
        if (server() is not { } client)
            return Error(503, "the node reaches no server to authorize the request");

        KubeletRequest request = new()
        {
            Path = endpoint.Path,
            OnlyCpuAndMemory = http.Query[KubeletEndpoint.CpuAndMemoryParameter] == "true",
            BearerToken = token,
        };
        var deadline = time.GetUtcNow().UtcDateTime + ReviewTimeout;
        var review = await client.ReviewKubeletRequestAsync(request, deadline: deadline, cancellationToken: cancel);
        if (review.Status != StatusCodes.Status200OK)
            return Error(review.Status, review.Body.ToStringUtf8());
        var body = endpoint.Path == KubeletEndpoint.Pods ? review.Body.Memory : await api.GetAsync(request, cancel);
        return new(review.Status, endpoint.ContentType, body);
    }

    // As the kubelet's default. Were the CA to sign an address that an agent claims, it could pose as a server.
    X509Certificate2 SelfSigned()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = new("CN=kubelet", key, HashAlgorithmName.SHA256);
        SubjectAlternativeNameBuilder names = new();
        names.AddIpAddress(options.Address);
        request.CertificateExtensions.Add(names.Build());
        return request.CreateSelfSigned(time.GetUtcNow().AddHours(-1), time.GetUtcNow().AddYears(10));
    }

    static Response Error(int status, string message) =>
        new(status, "text/plain; charset=utf-8", Encoding.UTF8.GetBytes($"{message}\n"));

    readonly record struct Response(int Status, string ContentType, ReadOnlyMemory<byte> Body);

    [LoggerMessage(7751, LogLevel.Error, "GET {Path} on the kubelet port failed")]
    private static partial void LogFailed(ILogger log, Exception failure, PathString path);
}
