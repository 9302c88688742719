using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ControlPlane.Servers;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Store;
using Record = Orchestrator.Model.Meta.Record;

namespace Orchestrator.ControlPlane.Tests.Servers;

/// <summary>Three servers of a cluster, of which the last is of an older release that does not know a pod's hostNetwork yet.</summary>
public sealed class CommonWordsTests
{
    static readonly Vocabulary Older = OlderWords();
    static readonly ClusterState Mixed = State(Vocabulary.Own, Vocabulary.Own, Older), Upgraded = State(Vocabulary.Own, Vocabulary.Own, Vocabulary.Own);

    readonly CommonWords _words = new();

    [Fact]
    public void Users_are_refused_what_an_older_server_does_not_know_until_it_is_upgraded()
    {
        var command = Creating(hostNetwork: true);
        var refused = Assert.Throws<NotUnderstoodException>(() => _words.Fit(Mixed, command));
        Assert.Equal("Server s2 (0.0.2) runs a release that does not support operations[0].resource.spec.hostNetwork; nothing was written. Upgrade it first.", refused.Message);
        Assert.Same(command, _words.Fit(Upgraded, command));
    }

    [Fact]
    public void What_all_know_is_written_as_it_is()
    {
        var command = Creating(hostNetwork: false);
        Assert.Same(command, _words.Fit(Mixed, command));
    }

    [Fact]
    public void Controllers_and_agents_write_without_what_an_older_server_does_not_know()
    {
        foreach (var fence in new[] { new Fence { LeaderEpoch = 7 }, new Fence { Session = new NodeSession("n1", 9) } })
        {
            var fit = _words.Fit(Mixed, Creating(hostNetwork: true) with { Fence = fence });
            var pod = Assert.IsType<Pod>(Assert.IsType<Create>(Assert.Single(fit.Operations)).Resource);
            Assert.False(pod.Spec.HostNetwork);
            Assert.Equal("p", pod.Name);
            Assert.Equal(fence, fit.Fence);
        }
    }

    [Fact]
    public void A_server_that_does_not_say_what_it_knows_holds_nobody_up() =>
        Assert.True(Assert.IsType<Pod>(Assert.IsType<Create>(_words.Fit(State(Vocabulary.Own, null), Creating(hostNetwork: true)).Operations[0]).Resource).Spec.HostNetwork);

    [Fact]
    public void A_field_that_an_older_server_would_store_and_ignore_is_rejected_but_never_dropped()
    {
        var mixed = State(Vocabulary.Own, OlderWords(storesAnyField: true));
        var (command, plain) = (Creating(hostNetwork: true), Creating(hostNetwork: false));
        var pod = ((Create)command.Operations[0]).Resource;
        var update = command with { Operations = [new Update(pod)] };
        var ofController = command with { Fence = new Fence { LeaderEpoch = 7 } };

        Assert.Contains("s1 (0.0.1) runs a release that does not support operations[0].resource.spec.hostNetwork;", Assert.Throws<NotUnderstoodException>(() => _words.Fit(mixed, command)).Message);
        Assert.Throws<NotUnderstoodException>(() => _words.Fit(With(((Create)plain.Operations[0]).Resource), update));
        Assert.Same(plain, _words.Fit(mixed, plain));
        Assert.Same(update, _words.Fit(With(pod), update));
        Assert.Same(ofController, _words.Fit(mixed, ofController));

        ClusterState With(Resource stored) => ClusterState.Of([.. mixed.All<Record>(Record.KindName), stored]);
    }

    static Command Creating(bool hostNetwork) => new("r", DateTimeOffset.UnixEpoch, "ada")
    {
        Operations = [new Create(new Pod { Metadata = new ObjectMeta { Name = "p", Namespace = "default" }, Spec = new PodSpec { HostNetwork = hostNetwork, Containers = [new Container { Name = "c", Image = "i:1" }] } })],
    };

    static Vocabulary OlderWords(bool storesAnyField = false)
    {
        var types = JsonNode.Parse(Vocabulary.Own.Text)!;
        Assert.True(types["PodSpec"]!.AsObject().Remove("hostNetwork"));
        if (!storesAnyField) Assert.True(types["PodSpec"]!.AsObject().Remove("*")); // it keeps only what it declares
        return Vocabulary.Parse(types.ToJsonString());
    }

    static ClusterState State(params Vocabulary?[] servers) => ClusterState.Of(
        [
            .. servers.Select(static (words, at) => ARecord($"server-s{at}", JsonSerializer.Serialize(new { Name = $"s{at}", Raft = $"10.0.0.{at}:7001", Api = "", Version = $"0.0.{at}", Words = words?.Id }))),
            .. servers.OfType<Vocabulary>().DistinctBy(static words => words.Id).Select(static words => ARecord($"words-{words.Id}", words.Text)),
        ]);

    static Record ARecord(string name, string data) => new() { Metadata = new ObjectMeta { Name = name, Uid = name }, Data = data };
}
