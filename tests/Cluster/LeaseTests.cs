using System.Net;
using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.Testing;

namespace Orchestrator.Cluster;

/// <summary>When a server lets a node go on with its pods, seen by one who plays its agent.</summary>
public sealed class LeaseTests(JoiningServer cluster) : IClassFixture<JoiningServer>
{
    /// <summary>An answer that comes too early is early by a moment, which one look may miss.</summary>
    const int Returns = 4;

    [Fact]
    public async Task A_node_that_was_declared_silent_has_no_beat_answered_until_the_log_says_that_it_is_back()
    {
        var node = cluster.Member.Name;
        await cluster.Member.StopAsync();
        var agent = Intruder.WithFile(cluster.Lan.Outer, "an agent", Path.Combine(cluster.Member.DataDirectory, "pki", "node.pem"));
        using var channel = agent.Channel(new IPEndPoint(IPAddress.Parse(cluster.Server.Address), 6440));
        using var session = new Nodes.NodesClient(channel).Session();
        var described = ByteString.CopyFromUtf8($$"""{"apiVersion":"v1","kind":"Node","metadata":{"name":"{{node}}"} }""");
        await session.RequestStream.WriteAsync(new AgentMessage { Hello = new Hello { Node = new ResourceMessage { Kind = "Node", Name = node, Json = described } } });
        long sent = 0;
        for (var turn = 0; turn < Returns; turn++)
        {
            var missed = await Eventually.GetAsync(async () => await YamlAsync() is var yaml && yaml.Contains("status: Unknown", StringComparison.Ordinal) ? yaml : null, "the node to be missed", cluster.Lan.LogTails);
            var answer = AnswerAsync(after: sent);
            await Eventually.HoldsAsync(async () =>
            {
                await session.RequestStream.WriteAsync(new AgentMessage { Beat = new Beat { Sequence = ++sent } });
                return await Task.WhenAny(answer, Task.Delay(SessionPatience.BeatEvery)) == answer;
            }, "the answer to a beat", cluster.Lan.LogTails);
            await answer;

            // Not whether it is ready now: on a slow machine it may be missed again by then.
            Assert.NotEqual(missed, await YamlAsync());
        }

        async Task<string> YamlAsync() => (await cluster.OrchAsync("get", "node", node, "-o", "yaml")).Succeeded().Output;

        async Task AnswerAsync(long after)
        {
            do Assert.True(await session.ResponseStream.MoveNext(default));
            while (!(session.ResponseStream.Current.Beat?.Sequence > after));
        }
    }
}
