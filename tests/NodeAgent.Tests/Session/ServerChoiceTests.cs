using Microsoft.Extensions.Time.Testing;
using Orchestrator.Model.Nodes;
using Orchestrator.NodeAgent.Session;

namespace Orchestrator.NodeAgent.Tests.Session;

public sealed class ServerChoiceTests
{
    static readonly Uri A = new("https://a"),
        B = new("https://b"),
        C = new("https://c");

    readonly FakeTimeProvider _time = new();
    readonly ServerChoice _choice;

    public ServerChoiceTests() => _choice = new(_time);

    [Fact]
    public void During_an_election_the_hung_server_is_not_tried_again_for_a_while()
    {
        Assert.Equal(A, Fail([A, B, C], wasBusy: false));
        Assert.Equal([B, C, B, C], Enumerable.Range(0, 4).Select(_ => Fail([A, B, C], wasBusy: true)));
        _time.Advance(ClusterTiming.ServerAvoidance);
        Assert.Equal(A, _choice.Next([A, B, C]));
    }

    [Fact]
    public void Servers_that_all_fail_are_taken_in_turn() =>
        Assert.Equal([A, B, C, A, B], Enumerable.Range(0, 5).Select(_ => Fail([A, B, C], wasBusy: false)));

    [Fact]
    public void A_new_order_of_the_list_does_not_lead_back_to_the_server_that_failed()
    {
        Assert.Equal(A, Fail([A, B], wasBusy: true));
        Assert.Equal(B, _choice.Next([B, A]));
        Assert.Equal(B, _choice.Next([A, B]));
        Assert.Equal(A, _choice.Next([A]));
    }

    Uri Fail(Uri[] servers, bool wasBusy)
    {
        var server = _choice.Next(servers);
        _time.Advance(ClusterTiming.Stall);
        _choice.Failed(server, wasBusy);
        return server;
    }
}
