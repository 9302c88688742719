using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Orchestrator.ApiMachinery.Discovery;
using Orchestrator.ApiMachinery.OpenApi;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.ApiMachinery.Tests.OpenApi;

/// <summary>Serves discovery and OpenAPI on loopback, and echoes writes, so that real clients can read the documents.</summary>
sealed class DocumentServer : IAsyncDisposable
{
    static readonly OpenApiDocuments Documents = new(BuiltInResources.Registry);

    readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    readonly CancellationTokenSource _stopping = new();
    readonly Task _accepting;

    public DocumentServer()
    {
        _listener.Start();
        _accepting = AcceptAsync();
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("documents-").FullName;

    public bool ServesV3 { get; init; } = true;

    /// <summary>Objects by path.</summary>
    public Dictionary<string, string> Objects { get; } = [];

    public ConcurrentQueue<(string Method, string Target, string Body)> Writes { get; } = [];

    public Task<ShellResult> KubectlAsync(string? input, params string[] arguments) =>
        Shell.TryAsync(
            input,
            [
                CondaPrograms.PathOf("kubectl"),
                $"--server=http://{_listener.LocalEndpoint}",
                "--kubeconfig=/dev/null",
                $"--cache-dir={Folder}",
                .. arguments,
            ]
        );

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _accepting);
        _listener.Dispose();
        _stopping.Dispose();
        Directory.Delete(Folder, recursive: true);
    }

    async Task AcceptAsync()
    {
        while (true)
        {
            using var client = await _listener.AcceptTcpClientAsync(_stopping.Token);
            using var reader = new StreamReader(client.GetStream(), Encoding.Latin1);
            if ((await reader.ReadLineAsync(_stopping.Token))?.Split(' ') is not [var method, var target, _])
                continue;
            var headers = new Dictionary<string, string>();
            while ((await reader.ReadLineAsync(_stopping.Token))?.Split(": ", 2) is [var name, var value])
                headers[name] = value;
            var request = new char[int.Parse(headers.GetValueOrDefault("Content-Length", "0"))];
            if (request.Length > 0)
                await reader.ReadBlockAsync(request, _stopping.Token);

            var (body, type) = Respond(method, target, headers.GetValueOrDefault("Accept", ""), new(request));
            var head =
                $"HTTP/1.1 {(body is null ? "404 Not Found" : "200 OK")}\r\nContent-Type: {type}\r\nContent-Length: {body?.Length ?? 0}\r\nConnection: close\r\n\r\n";
            await client
                .GetStream()
                .WriteAsync((byte[])[.. Encoding.ASCII.GetBytes(head), .. body ?? []], _stopping.Token);
        }
    }

    (byte[]? Body, string ContentType) Respond(string method, string target, string accept, string request)
    {
        const string Json = "application/json";
        const string Aggregated = $"{Json};g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";
        var path = target.Split('?')[0];
        if (method != "GET")
            Writes.Enqueue((method, target, request));
        if (method == "POST" || Objects.ContainsKey(path))
            return (Encoding.UTF8.GetBytes(Objects.GetValueOrDefault(path, request)), Json);
        if (path == "/openapi/v2")
            return (Documents.V2Protobuf(), OpenApiDocuments.V2ProtobufContentType);
        if (ServesV3 && path.StartsWith("/openapi/v3", StringComparison.Ordinal))
            return (path == "/openapi/v3" ? Documents.V3Index() : Documents.V3(path["/openapi/v3/".Length..]), Json);

        var aggregates = ServesV3 && accept.Contains(Aggregated, StringComparison.Ordinal);
        var discovery = DiscoveryDocuments.Find(BuiltInResources.Registry, path, aggregates ? "v2" : null);
        return (
            discovery is null ? null : Encoding.UTF8.GetBytes(discovery.ToJsonString()),
            aggregates ? Aggregated : Json
        );
    }
}
