using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests.Streams;

public sealed class LogTests : RunningPod
{
    [CondaFact("kubectl")]
    public async Task Kubectl_passes_its_options_and_gets_no_more_than_the_limit()
    {
        Node.Log.Writer.TryWrite("one\n");
        Node.Log.Writer.TryWrite("two\n");

        var result = await RunAsync(
            true,
            "$KUBECTL logs web -f -p --timestamps --tail 5 --limit-bytes 6 --since-time 2026-01-02T04:04:05+01:00"
        );

        Assert.Equal("one\ntw", result.Succeeded().Output);
        var asked = Assert.Single(Node.Calls).Logs;
        Assert.True(asked is { Container: "main", Follow: true, Previous: true, Timestamps: true, TailLines: 5 });
        Assert.Equal(new DateTimeOffset(2026, 1, 2, 3, 4, 5, default).ToUnixTimeSeconds(), asked.SinceUnixSeconds);
    }

    [Theory]
    [InlineData("binary.k8s.io", "late\n")]
    [InlineData("base64.binary.k8s.io", "bGF0ZQo=")]
    public async Task A_log_is_followed_over_a_websocket_until_the_client_closes(string protocol, string message)
    {
        using var socket = await ConnectAsync($"{Web}/log?follow=true", protocol);
        Assert.Equal(0, (await ReceiveAsync(socket))?.Length);
        Node.Log.Writer.TryWrite("late\n");
        Assert.Equal(System.Text.Encoding.ASCII.GetBytes(message), await ReceiveAsync(socket));

        await socket.CloseOutputAsync(System.Net.WebSockets.WebSocketCloseStatus.NormalClosure, null, default);
        await OpenCallsAsync(0);
    }

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task A_followed_log_sends_its_headers_first_and_ends_with_the_client(string http)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{Web}/log?follow=true")
        {
            Version = Version.Parse(http),
        };
        var response = await Server
            .Api.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead)
            .WaitAsync(Deadline);
        Assert.Equal(request.Version, response.Version);
        using (var lines = new StreamReader(await response.Content.ReadAsStreamAsync()))
        {
            Node.Log.Writer.TryWrite("late\n");
            Assert.Equal("late", await lines.ReadLineAsync().WaitAsync(Deadline));
        }

        await OpenCallsAsync(0);
    }

    [Theory]
    [InlineData(
        "waiting/log?follow=true",
        400,
        "container \"main\" in pod \"waiting\" is waiting to start: ErrImagePull"
    )]
    [InlineData("web/log?previous=true", 400, "previous terminated container \"main\" in pod \"web\" not found")]
    [InlineData("web/log?follow=true", 400, "no log")]
    [InlineData("pair/log", 400, "a container name must be specified for pod pair, choose one of: [a b]")]
    [InlineData("web/log?tailLines=-1", 422, "tailLines")]
    [InlineData("web/log?limitBytes=0", 422, "limitBytes")]
    [InlineData("web/log?sinceSeconds=x", 400, "sinceSeconds")]
    [InlineData("web/log?sinceTime=yesterday", 400, "sinceTime")]
    [InlineData("web/log?sinceSeconds=1&sinceTime=2026-01-02T03:04:05Z", 422, "at most one of")]
    public async Task Errors_come_as_a_Status(string path, int code, string message)
    {
        Node.Failure = "no log";
        await AddPodAsync("waiting", """{"waiting":{"reason":"ErrImagePull"}}""");
        await Server.Api.PostAsync(
            Samples.Pods,
            """{"metadata":{"name":"pair"},"spec":{"containers":[{"name":"a","image":"a:1"},{"name":"b","image":"b:1"}]}}"""
        );

        var response = await Server.Api.SendAsync("GET", $"{Samples.Pods}/{path}");

        Assert.Equal(code, response.Code);
        Assert.Contains(message, response.Body.At("message"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_pod_without_a_node_has_an_empty_log()
    {
        await Server.Api.PostAsync(Samples.Pods, Samples.Pod("pending"));

        Assert.Equal(204, (await Server.Api.SendAsync("GET", $"{Samples.Pods}/pending/log")).Code);
    }
}
