using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Session;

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
        Assert.True(Welcomed(leaseSeconds).Silence + ControlPlaneSession.FirstRetry + ControlPlaneSession.ConnectTimeout < lease);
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

    static SessionPatience Welcomed(int leaseSeconds)
    {
        SessionPatience patience = new();
        patience.Heard(new ServerMessage { Welcome = new Welcome { LeaseSeconds = leaseSeconds } });
        return patience;
    }
}
