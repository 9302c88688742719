using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Orchestrator.ControlPlane.Alerts;
using Orchestrator.ControlPlane.Servers;
using Orchestrator.Diagnosis;
using Orchestrator.Diagnosis.Alerts;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Alerts;

/// <summary>Messages that a receiver does not take, or can't get.</summary>
public sealed partial class AlertDeliveryTests
{
    [Theory]
    [InlineData("json", 400)]
    [InlineData("json", 500)]
    [InlineData("alertmanager", 400)]
    public async Task A_refused_alert_holds_back_no_other_and_is_reported_and_retried(string format, int status)
    {
        await AddAsync(format);
        var refuses = true;
        ConcurrentQueue<string> accepted = [];
        _http.StatusOf = _ =>
        {
            var body = _http.Requests.Last().Body;
            if (refuses && body.Contains("poison"))
                return status;
            accepted.Enqueue(body);
            return 200;
        };
        Finding[] findings = [Thing("poison"), Thing("second"), Thing("third")];

        await RunAsync(30, findings);
        Assert.Matches("second.*third", string.Concat(accepted));
        await RunAsync(120, findings);
        Assert.Contains($"HTTP {status}", Assert.Single(Checks()).Summary);
        Assert.Contains(AlertNames.ReceiverFailing, string.Concat(accepted));
        Assert.InRange(Bodies(format).Count(each => each.Contains("poison")), 2, 8);

        refuses = false;
        await RunAsync(65, findings);
        Assert.Contains("poison", string.Concat(accepted));
        Assert.Empty(Checks());
    }

    [Fact]
    public async Task A_refused_resolution_is_dropped_with_a_warning()
    {
        await AddAsync("json");
        _http.StatusOf = _ => _http.Requests.Last().Body.Contains("poison") ? 400 : 200;

        await RunAsync(30, Thing("poison"));
        await RunAsync(600);

        Assert.Equal(3, Bodies("json").Count(each => each.Contains("poison") && each.Contains("resolved")));
        Assert.Single(_log.Messages, each => each.Contains("dropping it"));
        Assert.Contains("to a message about ObjectUnhealthy", Assert.Single(Checks()).Summary);
    }

    [Theory]
    [InlineData("discord.com", "content", 2000, "")]
    [InlineData("discordapp.com", "content", 2000, "x")]
    [InlineData("hooks.slack.com", "text", 3000, "")]
    public void A_chat_message_is_cut_to_its_limit(string host, string field, int limit, string padding)
    {
        var text = $"{padding}```@everyone <&>{string.Concat(Enumerable.Repeat("\U0001F525", 3000))}";
        Alert alert = new("1", new("Test", ServerFindings.Cluster), default, new("", text));
        Receiver receiver = new("chat", "", AlertFormats.Detect(new($"https://{host}/api/webhooks/1/a")), "");

        var json = JsonNode.Parse(AlertFormats.Render(receiver, [new(alert)], default).Body!)!;

        Assert.InRange($"{json[field]}".Length, limit - 1, limit);
        Assert.Matches("^FIRING: Test\n```\n[^`\ufffd]*\n```$", $"{json[field]}");
        Assert.Equal(field == "content" ? "[]" : null, json["allowed_mentions"]?["parse"]?.ToJsonString());
    }

    [Fact]
    public async Task A_server_is_cut_off_if_it_reaches_neither_a_peer_nor_a_receiver()
    {
        using Socket closed = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        await _api.AddReceiver(new() { Name = "away", Url = $"http://{closed.LocalEndPoint}/" }, new DirectCall());
        ServerProbe[] alone = [new("s1", true, new()), new("s2", true, null)];

        Assert.True(await QuorumWatch.IsCutOffAsync(_store.Current, "s1", alone, default));
        Assert.False(
            await QuorumWatch.IsCutOffAsync(_store.Current, "s1", [.. alone, new("s3", true, new())], default)
        );
        await AddAsync("json");
        Assert.False(await QuorumWatch.IsCutOffAsync(_store.Current, "s1", alone, default));
    }

    static Finding Thing(string name) => new(new("Thing", "shop", name), "broken");
}
