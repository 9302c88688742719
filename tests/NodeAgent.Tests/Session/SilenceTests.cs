using Orchestrator.Contracts;

namespace Orchestrator.NodeAgent.Tests.Session;

public sealed class SilenceTests
{
    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    [InlineData(30)]
    public void A_silent_server_and_the_way_to_another_one_cost_less_than_the_lease(int leaseSeconds)
    {
        var lease = TimeSpan.FromSeconds(leaseSeconds);
        var patience = Welcomed(leaseSeconds, nodes: 100);
        Assert.True(patience.Silence + patience.NextPause(chance: 1) + patience.Timing?.NodeConnect < lease);
    }

    [Fact]
    public void Pauses_grow_to_a_second_and_begin_anew_with_a_welcome()
    {
        var patience = Welcomed(leaseSeconds: 3);
        Assert.Equal([0.2, 0.4, 0.8, 1, 1], Enumerable.Range(0, 5).Select(_ => patience.NextPause(chance: 0.5).TotalSeconds));
        patience.Heard(new ServerMessage { Welcome = new Welcome { LeaseSeconds = 3 } });
        Assert.Equal(0.2, patience.NextPause(chance: 0.5).TotalSeconds);
    }

    [Theory]
    [InlineData(0, 0.2)]
    [InlineData(1, 4.7)]
    public void A_thousand_agents_come_one_after_the_other_and_stay_with_a_busy_server_meanwhile(double chance, double pause)
    {
        var patience = Welcomed(leaseSeconds: 3, nodes: 1000);
        Assert.Equal((6, pause), (patience.Silence.TotalSeconds, patience.NextPause(chance).TotalSeconds));
    }

    [Fact]
    public void When_one_server_after_the_other_is_slow_each_gets_more_time_until_a_session_has_stood()
    {
        var patience = Welcomed(leaseSeconds: 3);
        foreach (var seconds in (double[])[1.5, 3, 6, 10, 10])
        {
            patience.RanOut();
            Assert.Equal(seconds, patience.Silence.TotalSeconds);
        }

        for (var beat = 0; beat < 10; beat++) patience.Heard(new ServerMessage { Renewing = new Renewing() });
        Assert.Equal(10, patience.Silence.TotalSeconds);
        for (var beat = 0; beat < 10; beat++) patience.Heard(new ServerMessage { Beat = new Beat() });
        Assert.Equal(1.5, patience.Silence.TotalSeconds);
    }

    [Fact]
    public void Distant_servers_get_ten_round_trips_more()
    {
        var patience = Welcomed(leaseSeconds: 3);
        patience.Heard(new ServerMessage { Beat = new Beat { RoundTripMilliseconds = 150 } });
        Assert.Equal(3, patience.Silence.TotalSeconds);
    }

    static SessionPatience Welcomed(int leaseSeconds, int nodes = 3)
    {
        SessionPatience patience = new();
        patience.Heard(new ServerMessage { Welcome = new Welcome { LeaseSeconds = leaseSeconds } });
        patience.Heard(new ServerMessage { Peers = new Peers { Nodes = { Enumerable.Range(0, nodes).Select(_ => new PeerNode()) } } });
        return patience;
    }
}
