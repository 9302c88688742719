using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests.Streams;

public sealed class ExecTests : RunningPod
{
    const string V5 = "v5.channel.k8s.io";

    [CondaTheory("kubectl")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Kubectl_gets_binary_output_stderr_and_the_exit_code(bool webSockets)
    {
        var data = RandomBytes(8 << 20);
        await File.WriteAllBytesAsync($"{Directory}/in", data);

        var result = await RunAsync(
            webSockets,
            "$KUBECTL -v6 exec -i web -- sh -c 'cat; echo oops >&2; exit 7' <in >out"
        );

        Assert.Equal(7, result.ExitCode);
        Assert.Contains("oops\n", result.Error, StringComparison.Ordinal);
        // kubectl falls back to SPDY, which it asks for with POST, if the WebSocket handshake fails.
        Assert.Equal(!webSockets, result.Error.Contains("verb=\"POST\"", StringComparison.Ordinal));
        Assert.Equal(data, await File.ReadAllBytesAsync($"{Directory}/out"));
    }

    [CondaFact("kubectl")]
    public async Task Kubectl_copies_files_both_ways()
    {
        await File.WriteAllBytesAsync($"{Directory}/in", RandomBytes(1 << 20));

        var result = await RunAsync(
            true,
            "$KUBECTL cp in web:$PWD/there && $KUBECTL cp web:$PWD/there back && cmp in back"
        );

        Assert.True(result.ExitCode == 0, result.Error);
    }

    [CondaTheory("kubectl")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_command_may_exit_without_reading_its_input(bool webSockets)
    {
        var result = await RunAsync(webSockets, "head -c 20000000 /dev/zero | $KUBECTL exec -i web -- echo done");

        Assert.Equal((0, "done\n"), (result.ExitCode, result.Output));
    }

    [CondaTheory("kubectl")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Attach_carries_the_streams_and_reports_no_exit_code(bool webSockets)
    {
        await Server.Api.PostAsync(
            Samples.Pods,
            """{"metadata":{"name":"shell"},"spec":{"nodeName":"n1","containers":[{"name":"sh","image":"sh:1","stdin":true}]}}"""
        );

        var result = await RunAsync(webSockets, "echo hello | $KUBECTL attach -q -i shell");

        Assert.Equal((0, "HELLO\n"), (result.ExitCode, result.Output));
    }

    [CondaTheory("kubectl")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_terminal_gets_its_size(bool webSockets)
    {
        // The input comes once the size is on the screen.
        var result = await RunAsync(
            webSockets,
            """(timeout 60 sh -c 'until grep -qs 100x30 screen; do sleep 0.05; done'; echo q) | script -qefc "stty cols 100 rows 30; $KUBECTL exec -it web -- sh" screen"""
        );

        Assert.Equal(0, result.ExitCode);
        Assert.Contains("100x30", result.Output, StringComparison.Ordinal);
    }

    [CondaTheory("kubectl")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_command_ends_when_kubectl_is_killed(bool webSockets)
    {
        await using var kubectl = RunningProgram.Start(Script(webSockets, "exec $KUBECTL exec web -- sleep 600"));
        await OpenCallsAsync(1);

        kubectl.Signal(RunningProgram.Kill);

        await OpenCallsAsync(0);
    }

    [CondaFact("kubectl")]
    public async Task A_failure_on_the_node_is_shown()
    {
        Node.Failure = "container main does not run";

        var result = await Server.KubectlAsync("exec", "web", "--", "true");

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("container main does not run", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Later_sizes_reach_the_terminal()
    {
        using var socket = await ConnectAsync($"{Web}/exec?command=sh&stdin=1&stdout=1&tty=1", V5);
        Assert.Equal([1], await ReceiveAsync(socket));

        foreach (var width in (int[])[80, 120])
        {
            await SendAsync(socket, [4, .. Encoding.UTF8.GetBytes($$"""{"Width":{{width}},""")]);
            await SendAsync(socket, [4, .. "\"Height\":24}\n"u8]);
            Assert.Equal($"\u0001{width}x24\n", Encoding.UTF8.GetString((await ReceiveAsync(socket))!));
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("channel.k8s.io")]
    [InlineData("base64.channel.k8s.io")]
    [InlineData("v4.channel.k8s.io")]
    [InlineData("v4.base64.channel.k8s.io")]
    public async Task Older_protocols_carry_data_and_the_failure(string protocol)
    {
        var isBase64 = protocol.Contains("base64", StringComparison.Ordinal);
        var data = RandomBytes(100_000);
        var command = Uri.EscapeDataString($"head -c {data.Length}; exit 2");
        using var socket = await ConnectAsync(
            $"{Web}/exec?command=sh&command=-c&command={command}&stdin=1&stdout=1",
            protocol.Length == 0 ? [] : ["unknown", protocol]
        );

        await SendAsync(socket, isBase64 ? Encoding.ASCII.GetBytes($"0{Convert.ToBase64String(data)}") : [0, .. data]);
        List<byte>[] channels =
        [
            [],
            [],
            [],
            [],
        ];
        while (await ReceiveAsync(socket) is [var channel, .. var rest])
        {
            channels[isBase64 ? channel - '0' : channel]
                .AddRange(isBase64 ? Convert.FromBase64String(Encoding.ASCII.GetString(rest)) : rest);
        }

        Assert.Equal(data, channels[1]);
        var report = Encoding.UTF8.GetString([.. channels[3]]);
        if (protocol.StartsWith("v4", StringComparison.Ordinal))
            Assert.Equal("2", JsonNode.Parse(report)!.At("details.causes.0.message"));
        else
            Assert.Equal("command terminated with non-zero exit code: 2", report);
    }

    [Fact]
    public async Task Closing_the_WebSocket_ends_the_input_and_lets_the_command_finish()
    {
        using var socket = await ConnectAsync(
            $"{Web}/exec?command=wc&command=-c&stdin=1&stdout=1",
            "v4.channel.k8s.io"
        );
        await ReceiveAsync(socket);

        await SendAsync(socket, [0, .. "abc"u8]);
        await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, default);

        Assert.Equal([1, .. "3\n"u8], await ReceiveAsync(socket));
    }

    [Theory]
    [InlineData(V5, new byte[] { 9, 1 })]
    [InlineData(V5, new byte[] { 255, 0, 0 })]
    [InlineData(V5, new byte[] { 4, (byte)'x', (byte)'}' })]
    [InlineData("v4.base64.channel.k8s.io", new byte[] { (byte)'0', (byte)'!' })]
    public async Task A_malformed_message_ends_the_connection(string protocol, byte[] message)
    {
        using var socket = await ConnectAsync($"{Web}/exec?command=sh&stdin=1&stdout=1&tty=1", protocol);
        await ReceiveAsync(socket);

        await SendAsync(socket, message);

        await Assert.ThrowsAsync<WebSocketException>(() => ReceiveAsync(socket));
    }

    [Fact]
    public async Task A_stopping_server_ends_streams()
    {
        using var socket = await ConnectAsync($"{Web}/exec?command=sleep&command=600&stdout=1", V5);
        await ReceiveAsync(socket);
        using var log = await Server.Api.Http.GetAsync($"{Web}/log?follow=1", HttpCompletionOption.ResponseHeadersRead);
        await OpenCallsAsync(2);

        Server.BeginStop();

        await OpenCallsAsync(0);
        await Assert.ThrowsAsync<WebSocketException>(() => ReceiveAsync(socket));
    }

    [Theory]
    [InlineData("web/exec?command=ls&stdout=1", 400, "Upgrade request required")]
    [InlineData("web/exec?stdout=1", 400, "at least one command")]
    [InlineData("web/exec?command=ls", 400, "at least 1 of stdin, stdout, stderr")]
    [InlineData("web/attach?stdout=1&container=x", 400, "container x is not valid for pod web")]
    [InlineData("pending/attach?stdout=1", 400, "does not have a host assigned")]
    [InlineData("web/portforward", 400, "Upgrade request required")]
    [InlineData("gone/exec?command=ls&stdout=1", 404, "pods \"gone\" not found")]
    public async Task A_bad_request_gets_a_Status_and_reaches_no_node(string path, int code, string message)
    {
        await Server.Api.PostAsync(Samples.Pods, Samples.Pod("pending"));

        var response = await Server.Api.SendAsync("POST", $"{Samples.Pods}/{path}");

        Assert.Equal(code, response.Code);
        Assert.Contains(message, response.Body.At("message"), StringComparison.Ordinal);
        Assert.Empty(Node.Calls);
    }
}
