using System.Net;
using System.Net.WebSockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.ApiServer.Tests.Streams;

/// <summary>An API server with the pod <c>web</c> running on the node <c>n1</c>.</summary>
public abstract class RunningPod : IAsyncLifetime
{
    protected const string Web = $"{Samples.Pods}/web";

    protected static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    WebApplication? _backend;

    private protected TestApiServer Server { get; private set; } = null!; // set before each test

    private protected FakeNode Node => Server.Node;

    protected string Directory { get; } = System.IO.Directory.CreateTempSubdirectory("streams-").FullName;

    public async Task InitializeAsync()
    {
        Server = await TestApiServer.StartAsync();
        await Server.Api.PostAsync("/api/v1/nodes", """{"metadata":{"name":"n1","labels":{"zone":"a"}}}""");
        await AddPodAsync("web");
    }

    public async Task DisposeAsync()
    {
        var node = Node;
        await Server.DisposeAsync();
        if (_backend is not null)
            await _backend.DisposeAsync();
        System.IO.Directory.Delete(Directory, recursive: true);
        Assert.Equal(0, node.OpenCalls);
    }

    protected async Task AddPodAsync(string name, string state = """{"running":{}}""")
    {
        await Server.Api.PostAsync(Samples.Pods, Samples.Pod(name));
        await Server.Api.PostAsync(
            $"{Samples.Pods}/{name}/binding",
            $$$"""{"metadata":{"name":"{{{name}}}"},"target":{"name":"n1"}}"""
        );
        await Server.Api.PatchAsync(
            $"{Samples.Pods}/{name}/status",
            $$"""{"status":{"phase":"Running","containerStatuses":[{"name":"main","state":{{state}} }]} }"""
        );
    }

    /// <summary>Starts the pod's web server.</summary>
    /// <returns>Its port.</returns>
    protected async Task<int> ServeAsync(RequestDelegate serve, bool tls = false)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration();
        builder.WebHost.ConfigureKestrel(kestrel =>
            kestrel.Listen(IPAddress.Loopback, 0, listen =>
                _ = tls ? listen.UseHttps(TestApiServer.Certificate.Value) : listen
            )
        );
        _backend = builder.Build();
        _backend.UseWebSockets().Run(serve);
        await _backend.StartAsync();
        return new Uri(_backend.Urls.Single()).Port;
    }

    /// <summary>A shell script in which <c>$KUBECTL</c> is the real one.</summary>
    protected IReadOnlyList<string> Script(bool webSockets, string script) =>
        [
            "env",
            "-C",
            Directory,
            $"KUBECTL_REMOTE_COMMAND_WEBSOCKETS={webSockets}",
            $"KUBECTL_PORT_FORWARD_WEBSOCKETS={webSockets}",
            $"KUBECTL={string.Join(' ', Server.KubectlCommand())}",
            "sh",
            "-c",
            script,
        ];

    protected Task<ShellResult> RunAsync(bool webSockets, string script) => Shell.TryAsync(Script(webSockets, script));

    protected async Task<ClientWebSocket> ConnectAsync(string path, params string[] protocols)
    {
        var socket = new ClientWebSocket();
        foreach (var protocol in protocols)
            socket.Options.AddSubProtocol(protocol);
        await socket.ConnectAsync(new Uri($"wss{Server.Url["https".Length..]}{path}"), Server.Api.Http, default);
        return socket;
    }

    /// <summary>Null when the server has closed the connection.</summary>
    protected static async Task<byte[]?> ReceiveAsync(WebSocket socket)
    {
        using var message = new MemoryStream();
        await using var stream = WebSocketStream.CreateReadableMessageStream(socket);
        await stream.CopyToAsync(message).WaitAsync(Deadline);
        return socket.State is WebSocketState.CloseReceived or WebSocketState.Closed ? null : message.ToArray();
    }

    protected static Task SendAsync(WebSocket socket, params byte[] message) =>
        socket.SendAsync(message, WebSocketMessageType.Binary, endOfMessage: true, default);

    protected Task OpenCallsAsync(int count) =>
        Eventually.HoldsAsync(() => Node.OpenCalls == count, $"{count} open calls");

    protected static byte[] RandomBytes(int count)
    {
        var bytes = new byte[count];
        new Random(Cases.Seed).NextBytes(bytes);
        return bytes;
    }
}
