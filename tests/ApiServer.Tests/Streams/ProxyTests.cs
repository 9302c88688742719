using System.IO.Compression;
using System.Net;
using System.Net.WebSockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests.Streams;

public sealed class ProxyTests : RunningPod
{
    const string Services = "/api/v1/namespaces/default/services";

    [CondaTheory("kubectl")]
    [InlineData("http")]
    [InlineData("https")]
    public async Task A_request_reaches_the_pod_without_the_credentials(string scheme)
    {
        var port = await ServeAsync(
            async http =>
            {
                using var body = new StreamReader(http.Request.Body);
                var target = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
                await http.Response.WriteAsync(
                    $"{http.Request.Method} {target} [{http.Request.Headers.Authorization}] {await body.ReadToEndAsync()}"
                );
            },
            tls: scheme == "https"
        );

        var result = await RunAsync(
            true,
            $"printf body | $KUBECTL create --raw '{Samples.Pods}/{scheme}:web:{port}/proxy/a%20b/?x=1' -f -"
        );

        Assert.Equal("POST /a%20b/?x=1 [] body", result.Succeeded().Output);
    }

    [Fact]
    public async Task A_service_leads_to_its_ready_pods_only()
    {
        var port = await ServeAsync(http => http.Response.WriteAsync("hello"));
        await AddPodAsync("unready");
        await Server.Api.PostAsync(
            Services,
            """{"metadata":{"name":"shop"},"spec":{"ports":[{"name":"http","port":80},{"name":"admin","port":81}]}}"""
        );
        await Server.Api.PostAsync(
            "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices",
            $$"""
            {"metadata":{"name":"shop-1","labels":{"kubernetes.io/service-name":"shop"} },"addressType":"IPv4",
             "ports":[{"name":"http","port":{{port}} }],
             "endpoints":[
              {"addresses":["10.244.0.2"],"conditions":{"ready":false},"targetRef":{"kind":"Pod","name":"unready"} },
              {"addresses":["10.244.0.3"],"targetRef":{"kind":"Pod","name":"web"} },
              {"addresses":["10.244.0.4"]}]}
            """
        );

        foreach (var name in (string[])["shop:80", "shop:http", "http:shop:80", ":shop:http"])
            Assert.Equal("hello", await Server.Api.Http.GetStringAsync($"{Services}/{name}/proxy/"));

        Assert.All(Node.Calls, call => Assert.Equal(("web", true), (call.Forward.Pod, call.Forward.ToPodIp)));
        foreach (
            var (name, code) in ((string, int)[])
                [("shop:81", 503), ("shop:82", 503), ("gone", 404), ("ftp:shop:80", 400)]
        )
            Assert.Equal(code, (await Server.Api.SendAsync("GET", $"{Services}/{name}/proxy/")).Code);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_links_of_a_page_stay_in_the_proxy(bool compressed)
    {
        var port = await ServeAsync(async http =>
        {
            http.Response.ContentType = "text/html; charset=utf-8";
            http.Response.Headers.ContentEncoding = compressed ? "gzip" : null;
            await using var body = compressed
                ? new GZipStream(http.Response.Body, CompressionLevel.Fastest)
                : http.Response.Body;
            await body.WriteAsync(Encoding.UTF8.GetBytes(Page("")));
        });
        var proxy = $"{Samples.Pods}/web:{port}/proxy";

        Assert.Equal(Page(proxy), await Server.Api.Http.GetStringAsync($"{proxy}/"));

        static string Page(string prefix) =>
            $"""
                <a title="a > href=/b" href="{prefix}/next?a=1">ä</a> <IMG SRC={prefix}/a.png alt='/a'> href="/text"
                <a href="relative"></a><a href="//elsewhere.example/"></a><!-- <a href="/comment"> -->
                <script src='{prefix}/app.js'>write('<a href="/script">')</script><form action="{prefix}/">
                """;
    }

    [Fact]
    public async Task A_response_is_streamed_and_redirects_stay_in_the_proxy()
    {
        var port = await ServeAsync(async http =>
        {
            if (http.Request.Path != "/events")
            {
                http.Response.Redirect("/events");
                return;
            }

            await http.Response.WriteAsync("first\n");
            await Task.Delay(Timeout.Infinite, http.RequestAborted);
        });
        var url = $"{Web}:{port}/proxy";

        // The client follows redirects, but drops its token for them.
        using var slash = await Server.Api.Http.GetAsync($"{url}?a=b");
        using var moved = await Server.Api.Http.GetAsync($"{url}/");
        Assert.Equal($"{url}/?a=b", slash.RequestMessage?.RequestUri?.PathAndQuery);
        Assert.Equal($"{url}/events", moved.RequestMessage?.RequestUri?.PathAndQuery);

        var response = await Server.Api.Http.GetAsync($"{url}/events", HttpCompletionOption.ResponseHeadersRead);
        using (var lines = new StreamReader(await response.Content.ReadAsStreamAsync()))
            Assert.Equal("first", await lines.ReadLineAsync().WaitAsync(Deadline));
        await OpenCallsAsync(0);
    }

    [Fact]
    public async Task A_WebSocket_passes_without_a_token_in_its_protocols()
    {
        var port = await ServeAsync(async http =>
        {
            using var socket = await http.WebSockets.AcceptWebSocketAsync("chat");
            var offered = (byte)http.WebSockets.WebSocketRequestedProtocols.Count;
            await SendAsync(socket, [offered, .. (await ReceiveAsync(socket))!]);
            await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, default);
        });
        using var client = await ConnectAsync(
            $"{Web}:{port}/proxy",
            "chat",
            "base64url.bearer.authorization.k8s.io.c2VjcmV0"
        );

        await SendAsync(client, 42);

        Assert.Equal([1, 42], await ReceiveAsync(client));
        Assert.Null(await ReceiveAsync(client));
    }

    [Theory]
    [InlineData("HEAD", HttpStatusCode.OK)]
    [InlineData("DELETE", HttpStatusCode.NoContent)]
    [InlineData("GET", HttpStatusCode.NotModified)]
    [InlineData("PUT", HttpStatusCode.NotFound)]
    public async Task The_pods_status_is_passed_on(string method, HttpStatusCode code)
    {
        var port = await ServeAsync(Results.StatusCode((int)code).ExecuteAsync);

        Assert.Equal((int)code, (await Server.Api.SendAsync(method, $"{Web}:{port}/proxy/")).Code);
    }

    [Fact]
    public async Task A_pod_that_does_not_listen_is_unavailable()
    {
        Node.Failure = "nothing listens";

        var response = await Server.Api.SendAsync("GET", $"{Web}/proxy/");

        Assert.Equal(
            (503, "error trying to reach service: nothing listens"),
            (response.Code, response.Body.At("message"))
        );
        Assert.Equal(80u, Assert.Single(Node.Calls).Forward.Port);
    }
}
