using System.Threading.Channels;
using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Network;
using Orchestrator.ControlPlane.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Policies;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Policies;
using Orchestrator.ServerCore.Leading;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Network;

public sealed class CopyIsolationTests
{
    static readonly Namespace Preview = Home("shop--pr", PreviewNames.ParentLabel, "shop")
        .WithLevel(IsolationLevel.Full);

    static readonly ClusterState Original = ClusterState
        .Empty.With(JsonRecords.Of(NamespaceIsolation.MigratedKey.Name, ""))
        .With(Home("shop", NamespaceIsolation.PodSecurityLabel, "baseline"))
        .With(Home("system", NamespaceIsolation.PodSecurityLabel, "privileged"))
        .With(Preview);

    static readonly ClusterState Drill = Original.With(JsonRecords.Of(ClusterCopy.Key.Name, ""));

    [Theory]
    [InlineData("system", null, PodEgress.Cluster)]
    [InlineData("shop", PodEgress.NoMetadata, PodEgress.Cluster)]
    [InlineData("shop--pr", PodEgress.Namespace, PodEgress.CopiedNamespace)]
    public void A_drill_isolates_every_namespace(string name, string? usual, string inDrill) =>
        Assert.Equal((usual, inDrill), (CopyIsolation.OfPods(Original, name), CopyIsolation.OfPods(Drill, name)));

    [Theory]
    [InlineData("", "orch.internal/shop/web", "latest", PodEgress.NoMetadata)]
    [InlineData("shop--pr", "orch.internal/shop/web", "latest", PodEgress.Web)]
    [InlineData("", "orch.internal/shop/web", "preview", PodEgress.Web)]
    [InlineData("shop", "orch.internal/shop/web", "preview", PodEgress.Web)]
    [InlineData("system", "orch.internal/shop--pr/web", "latest", PodEgress.Web)]
    public void A_build_is_isolated_by_its_namespace_or_its_image(
        string name,
        string repository,
        string tag,
        string egress
    )
    {
        Assert.Equal(egress, CopyIsolation.OfBuild(Original, name, [(repository, tag)]));
        Assert.Equal(PodEgress.Web, CopyIsolation.OfBuild(Drill, name, [(repository, tag)]));
    }

    [Fact]
    public void The_peers_of_a_drill_are_not_the_originals_pods()
    {
        var state = Drill
            .With(new ServerInfo("drill", "", "https://10.0.2.1:6440", "").ToRecord())
            .With(NodeOf("original", 7))
            .With(NodeOf("drill", RestoreEpoch.Revisions + 1))
            .With(PodOf("shop", "original", "10.244.1.2"))
            .With(PodOf("shop", "drill", "10.244.2.2")) with
        {
            Revision = RestoreEpoch.Revisions + 2,
        };

        var peers = IsolationPeers
            .Changed(null, state)
            .Single(each => each.Key.Namespace == "")
            .Policy?.Status.Egress[0];

        Assert.Equal(["10.244.2.2"], peers?.Addresses);
        Assert.Equal(["10.0.2.1"], peers?.Named.Single().Addresses);
        var activated = IsolationPeers.Changed(state, state.Without(ClusterCopy.Key));
        Assert.Null(Assert.Single(activated).Policy);
    }

    [Theory]
    [InlineData(true, PodEgress.Namespace)]
    [InlineData(false, null)]
    public async Task A_pod_is_sent_with_its_isolation_whatever_it_says_itself_or_not_at_all(bool knows, string? sent)
    {
        await using var store = await ScriptedLog.OpenStoreAsync();
        var pod = PodOf(Preview.Name, "n1", null).Annotated(PodEgress.Annotation, PodEgress.NoMetadata);
        await store.WriteAsync(
            new Command("c", DateTimeOffset.UnixEpoch, "test") { Operations = [new Create(Preview), new Create(pod)] }
        );
        var messages = Channel.CreateUnbounded<ServerMessage>();
        PodTokens tokens = new(new(store, new TestTrust(), TimeProvider.System), TimeProvider.System);
        using PodFeed feed = new(store, tokens, "n1", messages.Writer, TimeProvider.System) { KnowsIsolation = knows };

        await feed.TellUpToAsync(store.Current.Revision, default);

        await messages.Reader.ReadAsync(); // the contents
        var told = (await messages.Reader.ReadAsync()).Pods.Pods_;
        Assert.Equal(sent is null ? [] : [sent], told.Select(each => PodEgress.Of(each.ToResource<Pod>())));
    }

    static Namespace Home(string name, string label, string value) =>
        new()
        {
            Metadata = new()
            {
                Name = name,
                Uid = name,
                Labels = new Dictionary<string, string> { [label] = value },
            },
        };

    static Node NodeOf(string name, long session) =>
        new()
        {
            Metadata = new() { Name = name },
            Status = new() { SessionEpoch = session },
        };

    static Pod PodOf(string @namespace, string node, string? address) =>
        new()
        {
            Metadata = new()
            {
                Name = node,
                Namespace = @namespace,
                Uid = node,
            },
            Spec = new() { NodeName = node },
            Status = new() { PodIp = address },
        };
}
