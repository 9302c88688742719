using Microsoft.Extensions.Time.Testing;
using Orchestrator.ControlPlane.Nodes;
using Orchestrator.ControlPlane.Nodes.Silo;
using Orchestrator.ServerCore;

namespace Orchestrator.ControlPlane.Tests.Nodes;

/// <summary>Which silence of a node counts.</summary>
public sealed class NodeSessionTests : IDisposable
{
    static readonly TimeSpan Lease = TimeSpan.FromSeconds(3);

    readonly FakeTimeProvider _clock = new();
    readonly WakingTime _time;

    public NodeSessionTests() => _time = new WakingTime(_clock);

    public void Dispose() => _time.Dispose();

    [Fact]
    public async Task A_node_that_renews_its_lease_no_longer_is_lost_when_that_is_over()
    {
        var session = await OpenAsync();
        Run(Lease);
        Assert.False((await session.Observe()).Expired);
        Run(TimeSpan.FromMilliseconds(100));
        Assert.True((await session.Observe()).Expired);
        Assert.True(await session.Beat(7, "here"));
        Assert.False((await session.Observe()).Expired);
    }

    [Fact]
    public async Task A_server_that_stood_still_takes_no_node_for_lost_whose_beats_it_did_not_hear()
    {
        var session = await OpenAsync();
        Run(TimeSpan.FromSeconds(1));
        _clock.Advance(TimeSpan.FromMinutes(5));
        Assert.False((await session.Observe()).Expired);
        Run(Lease);
        Assert.True((await session.Observe()).Expired);
    }

    async Task<NodeSessionGrain> OpenAsync()
    {
        var session = new NodeSessionGrain(new ControlPlaneOptions("s1", new Uri("https://s1")) { NodeLease = Lease }, _time);
        await session.OnActivateAsync(default);
        await session.Open(7, "here");
        return session;
    }

    // In steps, as a process that is awake sees it.
    void Run(TimeSpan time)
    {
        var step = TimeSpan.FromMilliseconds(50);
        for (var left = time; left > TimeSpan.Zero; left -= step) _clock.Advance(left < step ? left : step);
    }
}
