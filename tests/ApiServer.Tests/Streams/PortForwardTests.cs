using System.Text;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Orchestrator.ApiServer.Streams.Spdy;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.ApiServer.Tests.Streams;

public sealed partial class PortForwardTests : RunningPod
{
    [CondaTheory("kubectl")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Kubectl_forwards_connections_in_parallel_and_beyond_the_stream_limit(bool webSockets)
    {
        var data = RandomBytes(2 << 20);
        var port = await ServeAsync(async http =>
        {
            using var body = new MemoryStream();
            await http.Request.Body.CopyToAsync(body);
            do
            {
                await http.Response.Body.WriteAsync(http.Request.Path == "/endless" ? data : body.ToArray());
            } while (http.Request.Path == "/endless" && !http.RequestAborted.IsCancellationRequested);
        });
        await using var kubectl = RunningProgram.Start(
            Script(webSockets, $"exec $KUBECTL -v6 port-forward --address 127.0.0.1 web :{port}")
        );
        using var client = await ClientOfAsync(kubectl);

        (await client.GetAsync("/endless", HttpCompletionOption.ResponseHeadersRead)).Dispose();
        await OpenCallsAsync(0);
        Assert.All(await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => EchoAsync(data))), echoed =>
            Assert.Equal(data, echoed)
        );
        for (var i = 0; i < SpdyConnection.MaxStreams / 2 + 1; i++)
            Assert.Equal([(byte)i], await EchoAsync([(byte)i]));

        await OpenCallsAsync(0);
        Assert.Equal(!webSockets, kubectl.Output.Contains("verb=\"POST\"", StringComparison.Ordinal));

        async Task<byte[]> EchoAsync(byte[] body)
        {
            using var content = new ByteArrayContent(body);
            using var response = await client.PostAsync("/", content);
            return await response.Content.ReadAsByteArrayAsync();
        }
    }

    [CondaFact("kubectl")]
    public async Task Kubectl_shows_why_a_connection_failed()
    {
        Node.Failure = "nothing listens";
        await using var kubectl = RunningProgram.Start(
            Script(true, "exec $KUBECTL port-forward --address 127.0.0.1 web :80")
        );
        using var client = await ClientOfAsync(kubectl);

        await Assert.ThrowsAsync<HttpRequestException>(() => client.GetAsync("/"));

        await Eventually.HoldsAsync(
            () =>
                kubectl.Output.Contains(
                    "error forwarding port 80 to pod web: nothing listens",
                    StringComparison.Ordinal
                ),
            "the node's error",
            () => kubectl.Output
        );
    }

    [Fact]
    public async Task The_plain_WebSocket_protocol_names_the_port_first()
    {
        var port = await ServeAsync(http => http.Response.WriteAsync("hello"));
        using var socket = await ConnectAsync($"{Web}/portforward?ports={port}", "v4.channel.k8s.io");

        Assert.Equal([0, (byte)port, (byte)(port >> 8)], await ReceiveAsync(socket));
        Assert.Equal([1, (byte)port, (byte)(port >> 8)], await ReceiveAsync(socket));
        await SendAsync(socket, [0, .. "GET / HTTP/1.0\r\n\r\n"u8]);
        var response = "";
        while (await ReceiveAsync(socket) is [0, .. var data])
            response += Encoding.ASCII.GetString(data);

        Assert.EndsWith("\r\n\r\nhello", response, StringComparison.Ordinal);
    }

    static async Task<HttpClient> ClientOfAsync(RunningProgram kubectl)
    {
        var address = await Eventually.GetAsync(
            () => Listening().Match(kubectl.Output) is { Success: true } found ? found.Groups[1].Value : null,
            "kubectl to listen",
            () => kubectl.Output
        );
        return new HttpClient(
            new Contracts.ConnectionResetHandler(new SocketsHttpHandler { UseProxy = false, MaxResponseDrainSize = 0 })
        )
        {
            BaseAddress = new Uri($"http://{address}"),
            DefaultRequestHeaders = { ConnectionClose = true },
        };
    }

    [GeneratedRegex(@"Forwarding from (\S+) ->")]
    private static partial Regex Listening();
}
