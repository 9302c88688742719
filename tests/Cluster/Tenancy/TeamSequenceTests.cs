using System.Net;
using System.Net.Sockets;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;
using Xunit.Abstractions;

namespace Orchestrator.Cluster.Tenancy;

/// <summary>
/// Two restricted teams and an administrator run ordinary commands in a seeded order, with default settings. Each Secret,
/// volume, image and log holds a marker, and no marker may reach anyone whom it is not meant for.
/// </summary>
public sealed class TeamSequenceTests(ITestOutputHelper log)
{
    [Fact]
    public async Task No_marker_reaches_the_other_team_a_viewer_a_receiver_or_an_outside_server()
    {
        HttpRecorder? started = null;
        await using var cluster = await TestCluster.BootAsync(async lan =>
        {
            started = await ListenAsync(lan.Outer, Lan.OuterAddress);
            lan.Hosts[0].Variables = [$"ORCHD_OTLP_ENDPOINT=http://{started.Address}"];
        });
        await using var receiver = Assert.IsType<HttpRecorder>(started);
        await using var outside = await ListenAsync(cluster.Lan.Outer, Lan.OuterAddress);
        await using var onNode = await ListenAsync(cluster.Hosts[0].Namespace, cluster.Hosts[0].Address);
        var directory = cluster.Lan.Directory;
        await cluster.OrchAsync("alert", "add", "hook", $"--url=http://{receiver.Address}/alerts");
        Directory.CreateDirectory($"{directory}/backups");
        await cluster.OrchAsync(
            "cluster",
            "backups",
            "schedule",
            $"{directory}/backups",
            $"--key-file={directory}/key"
        );
        Team[] teams = [new("red", $"{directory}/red"), new("blue", $"{directory}/blue")];
        Leaks leaks = new(teams.Select(each => each.Name));
        Random random = new(Cases.Seed);
        TeamActions actions = new(cluster, new(cluster, leaks), teams, [outside.Address, onNode.Address], random);

        try
        {
            foreach (var team in teams)
                await actions.MoveAsync(team);
            foreach (var (action, team) in Steps(actions, teams, random))
            {
                log.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {team.Name} in {team.Namespace}: {action.Method.Name}");
                await action(team);
                await actions.ReadEverythingAsync(teams.Select(each => each.Namespace));
            }

            await cluster.HoldsAsync(
                () =>
                    Task.FromResult(
                        receiver.Requests.Any(each => each is { Path: "/alerts" } && each.Body.Contains("broken"))
                    ),
                "an alert of a broken pod"
            );
        }
        finally
        {
            log.WriteLine($"seed {Cases.Seed}\n{string.Join('\n', leaks.Found)}");
        }

        Reader alerts = new("the alert receiver", _ => false),
            collector = new("the log receiver", marker => marker.Place == Place.Log),
            ofProduction = new("a server that production calls", _ => true),
            ofCopies = new("a server that a copy calls", _ => false);
        foreach (var request in receiver.Requests)
            leaks.Check(request.Path == "/alerts" ? alerts : collector, request.Path, request.Body);
        foreach (var path in outside.Requests.Concat(onNode.Requests).Select(each => each.Path))
            leaks.Check(TeamActions.Names.Contains(path.Split('/')[1]) ? ofProduction : ofCopies, path, path);

        Assert.True(leaks.Found.Count == 0, $"seed {Cases.Seed}:\n{string.Join('\n', leaks.Found)}");

        // The same commands and calls do deliver what they are allowed to.
        foreach (var team in teams)
        {
            Assert.Equal(
                Enum.GetValues<Place>(),
                team.Users.SelectMany(each => each.Seen).Select(each => each.Place).Distinct().Order()
            );
            Assert.Contains(team[Place.Log], team.Viewer.Seen);
            Assert.Contains(team[Place.Log], collector.Seen);
            Assert.Superset(new HashSet<Marker> { team[Place.Secret], team[Place.Image] }, ofProduction.Seen);
        }
    }

    /// <summary>In each round, every action is taken by one team or both.</summary>
    static IEnumerable<(Func<Team, Task> Action, Team Team)> Steps(TeamActions actions, Team[] teams, Random random)
    {
        Func<Team, Task>[] byOne =
        [
            actions.DeployAsync,
            actions.PreviewAsync,
            actions.BackUpAsync,
            actions.RestoreAsync,
            actions.RestoreCopyAsync,
            actions.RollBackAsync,
            actions.ReplaceContractorAsync,
        ];
        Func<Team, Task>[] byBoth = [actions.DumpAsync, actions.MoveAsync];
        for (var round = Cases.Or(quick: 1, full: 4); round > 0; round--)
        {
            (Func<Team, Task>, Team)[] steps =
            [
                .. byOne.Select(action => (action, teams[random.Next(teams.Length)])),
                .. byBoth.SelectMany(action => teams.Select(team => (action, team))),
            ];
            random.Shuffle(steps);
            foreach (var step in steps)
                yield return step;
        }

        yield return (actions.BackUpAsync, teams[0]);
        foreach (var team in teams)
            yield return (actions.SearchForDataAsync, team);
    }

    static async Task<HttpRecorder> ListenAsync(NetworkNamespace network, string address) =>
        new(await network.NewSocketAsync(AddressFamily.InterNetwork, SocketType.Stream), IPAddress.Parse(address));
}
