using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Telemetry;
using Orchestrator.ServerCore;

namespace Orchestrator.ControlPlane.Tests.Telemetry;

/// <summary>How an outage of all servers is listed afterwards.</summary>
public sealed class DowntimeTests
{
    [Theory]
    [InlineData("0-57", "0-57 no server was running")]
    [InlineData("0-20", null)] // a restart
    [InlineData("3-57 0-60 5-300", "5-57 no server was running")]
    [InlineData("3-57 0-60 silent", "3-57 at least 2 of 3 servers were not running")]
    [InlineData("0-57 silent silent", null)]
    [InlineData("0-57 60-120 130-190", null)] // reboots in turn
    [InlineData("0-57 0-57 none", null)] // an earlier release, or a first start
    [InlineData("57-0", null)] // the clock was set back
    public void An_outage_is_the_overlap_of_the_servers_downtimes(string servers, string? expected)
    {
        var outage = Downtime.OutageOf([.. servers.Split(' ').Select(Report)]);

        Assert.Equal(
            expected,
            outage is null
                ? null
                : $"{outage.StartMilliseconds / 1000}-{outage.EndMilliseconds / 1000} {Assert.Single(outage.Causes)}"
        );

        static MinuteReport? Report(string server) =>
            server.Split('-') switch
            {
                [var since, var until] => new()
                {
                    Downtime = new()
                    {
                        SinceMilliseconds = Milliseconds(since),
                        UntilMilliseconds = Milliseconds(until),
                    },
                },
                ["none"] => new(),
                _ => null,
            };

        static long Milliseconds(string seconds) => 1000 * long.Parse(seconds, provider: null);
    }

    [Fact]
    public async Task A_power_cut_of_a_minute_is_listed_once_and_a_team_sees_it_as_unknown()
    {
        await using var cluster = await TelemetryServers.StartAsync();
        var (server, clock) = (cluster.Servers[0], cluster.Servers.Clock);
        var team = await cluster.TenantAsync();
        new Downtime(server.Get<ControlPlaneOptions>(), clock).Heartbeat();
        TimeRange cut = new() { SinceMilliseconds = cluster.Now, UntilMilliseconds = cluster.Now + 57_000 };
        clock.Advance(TimeSpan.FromSeconds(57));

        var restarted = server.Get<TelemetryPeers>();
        await restarted.RecordOutageAsync(default);
        await restarted.RecordOutageAsync(default);

        var outage = Assert.Single((await cluster.Admin.ListIncidentsAsync(new())).Incidents);
        Assert.Equal(
            (cut.SinceMilliseconds, cut.UntilMilliseconds),
            (outage.StartMilliseconds, outage.EndMilliseconds)
        );
        var teams = await team.ListIncidentsAsync(new() { Namespace = "shop" });
        Assert.Empty(teams.Incidents);
        Assert.Equal(cut, Assert.Single(teams.Unknown));
    }
}
