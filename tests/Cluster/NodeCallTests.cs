using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Contracts;

namespace Orchestrator.Cluster;

/// <summary>Calls from a server to a node, whose agent the test plays.</summary>
public sealed class NodeCallTests(JoiningServer cluster) : IClassFixture<JoiningServer>
{
    [Fact]
    public async Task A_call_that_is_lost_with_its_session_is_repeated_in_the_next()
    {
        var node = cluster.Member.Name;
        await cluster.Member.StopAsync();
        var manifest = Path.Combine(cluster.Lan.Directory, "pod.yaml");
        await File.WriteAllTextAsync(
            manifest,
            $"{{apiVersion: v1, kind: Pod, metadata: {{name: a}}, spec: {{nodeName: {node}, containers: [{{name: a, image: a}}]}}}}"
        );
        (await cluster.OrchAsync("apply", "-f", manifest)).Succeeded();
        using var channel = Intruder
            .WithFile(cluster.Lan.Outer, "an agent", Path.Combine(cluster.Member.DataDirectory, "pki", "node.pem"))
            .Channel(new IPEndPoint(IPAddress.Parse(cluster.Server.Address), 6440));
        Nodes.NodesClient client = new(channel);
        using CancellationTokenSource timeout = new(TimeSpan.FromMinutes(2));

        using var first = await OpenAsync();
        var logs = cluster.OrchAsync("logs", "a");
        var lost = await CallAsync(first);
        using var second = await OpenAsync();

        Assert.Equal(lost, await CallAsync(second));
        using var stream = client.Serve();
        await stream.RequestStream.WriteAsync(new() { CallId = lost.Id });
        await stream.RequestStream.WriteAsync(new() { Data = ByteString.CopyFromUtf8("a line\n") });
        await stream.RequestStream.WriteAsync(new() { Finish = new() });
        Assert.Equal("a line\n", (await logs).Succeeded().Output);

        async Task<AsyncDuplexStreamingCall<AgentMessage, ServerMessage>> OpenAsync()
        {
            var session = client.Session(cancellationToken: timeout.Token);
            var json = ByteString.CopyFromUtf8(
                $$"""{"apiVersion":"v1","kind":"Node","metadata":{"name":"{{node}}"} }"""
            );
            Hello hello = new()
            {
                Node = new()
                {
                    Kind = "Node",
                    Name = node,
                    Json = json,
                },
            };
            await session.RequestStream.WriteAsync(new() { Hello = hello });
            Assert.True(await session.ResponseStream.MoveNext());
            return session;
        }

        static async Task<Call> CallAsync(AsyncDuplexStreamingCall<AgentMessage, ServerMessage> session) =>
            (await session.ResponseStream.ReadAllAsync().FirstAsync(message => message.Call?.Logs is not null)).Call;
    }
}
