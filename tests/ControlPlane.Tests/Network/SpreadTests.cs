using Microsoft.Extensions.Time.Testing;
using Orchestrator.ControlPlane.Network;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.ServerCore;
using Orchestrator.Store;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Network;

/// <summary>Which ingresses a pod's stop waits for.</summary>
public sealed class SpreadTests : IAsyncLifetime
{
    const long Withdrawn = 7;

    readonly FakeTimeProvider _time = new();
    ClusterStore _store = null!; // opened before each test
    Followers _followers = null!; // as above

    public async Task InitializeAsync() => _followers = new Followers(_store = await ScriptedLog.OpenStoreAsync(), _time);

    public async Task DisposeAsync() => await _store.DisposeAsync();

    [Fact]
    public async Task An_ingress_between_two_streams_is_waited_for_until_it_has_acknowledged_on_the_next()
    {
        Serving(Withdrawn - 1).Dispose();
        var spread = SpreadAsync();
        Assert.False(spread.IsCompleted);

        using var next = Serving(Withdrawn);
        _time.Advance(_followers.Return / 2);
        await spread;
    }

    [Fact]
    public async Task One_that_does_not_come_back_is_given_up()
    {
        Serving(Withdrawn - 1).Dispose();
        var spread = SpreadAsync();
        _time.Advance(_followers.Return);
        await spread;
    }

    [Fact]
    public async Task One_that_has_acknowledged_before_it_left_is_not_waited_for()
    {
        Serving(Withdrawn).Dispose();
        await SpreadAsync();
    }

    [Fact]
    public async Task One_whose_stream_stays_open_is_waited_for_until_its_node_is_lost()
    {
        using var silent = Serving(Withdrawn - 1);
        var spread = SpreadAsync();
        Assert.False(spread.IsCompleted);

        await _store.WriteAsync(new Command("lost", _time.GetUtcNow(), "test") { Operations = [new Create(new Node { Metadata = new() { Name = silent.Name } })] });
        _time.Advance(TimeSpan.FromSeconds(1));
        await spread;
    }

    Follower Serving(long revision)
    {
        var ingress = _followers.AddIngress("edge");
        ingress.Sending(revision);
        ingress.Seen(revision);
        ingress.Acknowledged(revision);
        return ingress;
    }

    Task<IReadOnlySet<string>> SpreadAsync() => new Spread(_store, _followers, null!, new ControlPlaneOptions("s1", new Uri("http://127.0.0.1:1")), _time) // there is no other server to ask
        .WaitAsync(Withdrawn, default).WaitAsync(TimeSpan.FromMinutes(1));
}
