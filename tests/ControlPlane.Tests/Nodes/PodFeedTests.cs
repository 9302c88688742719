using System.Threading.Channels;
using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Nodes;

public sealed class PodFeedTests
{
    [Fact]
    public async Task A_pod_is_sent_with_its_runtime_class()
    {
        await using var store = await ScriptedLog.OpenStoreAsync();
        var runtime = Model.ModelJson.DecodeResource(
            """{"apiVersion":"node.k8s.io/v1","kind":"RuntimeClass","metadata":{"name":"r"},"handler":"runsc"}"""u8
        );
        var pod = new Pod
        {
            Metadata = new()
            {
                Name = "p",
                Namespace = "default",
                Uid = "u",
            },
            Spec = new() { NodeName = "n1", RuntimeClassName = "r" },
        };
        await store.WriteAsync(
            new Command("r", DateTimeOffset.UnixEpoch, "test") { Operations = [new Create(runtime), new Create(pod)] }
        );
        var messages = Channel.CreateUnbounded<ServerMessage>();
        PodTokens tokens = new(new(store, new TestTrust(), TimeProvider.System), TimeProvider.System);
        using var feed = new PodFeed(store, tokens, "n1", messages.Writer, TimeProvider.System);

        await feed.TellUpToAsync(store.Current.Revision, CancellationToken.None);
        Assert.Single((await messages.Reader.ReadAsync()).Contents.Contents_);
        Assert.Single((await messages.Reader.ReadAsync()).Pods.Pods_);
    }

    [Fact]
    public async Task A_pod_that_only_its_finalizers_keep_is_gone_for_its_agent_also_in_a_new_session()
    {
        await using var store = await ScriptedLog.OpenStoreAsync();
        var pod = new Pod
        {
            Metadata = new()
            {
                Name = "p",
                Namespace = "default",
                Uid = "u",
                Finalizers = ["example.com/hold"],
            },
            Spec = new() { NodeName = "n1", TerminationGracePeriodSeconds = 0 },
        };
        await WriteAsync(new Create(pod), new Delete(pod.Key));
        var messages = Channel.CreateUnbounded<ServerMessage>();
        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using var feed = new PodFeed(
            store,
            new(new(store, new TestTrust(), TimeProvider.System), TimeProvider.System),
            "n1",
            messages.Writer,
            TimeProvider.System
        );
        var following = feed.FollowAsync(stop.Token);
        Assert.Single((await NextPodsAsync()).Pods_);

        await WriteAsync(new UpdateStatus(pod with { Status = new() { Phase = PodPhase.Succeeded } }));
        Assert.Equal(["u"], (await NextPodsAsync()).Removed);

        using var next = new PodFeed(
            store,
            new(new(store, new TestTrust(), TimeProvider.System), TimeProvider.System),
            "n1",
            messages.Writer,
            TimeProvider.System
        );
        await next.TellUpToAsync(store.Current.Revision, stop.Token);
        Assert.Empty((await NextPodsAsync()).Pods_);
        Assert.NotNull(store.Current.Find(pod.Key));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => following);

        async Task WriteAsync(params Operation[] operations) =>
            Assert.IsType<Applied>(
                await store.WriteAsync(
                    new Command($"r{store.Current.Revision}", DateTimeOffset.UnixEpoch, "test")
                    {
                        Operations = operations,
                    }
                )
            );

        async Task<Pods> NextPodsAsync() =>
            (await messages.Reader.ReadAllAsync(stop.Token).FirstAsync(each => each.Pods is not null, stop.Token)).Pods;
    }
}
