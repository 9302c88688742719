using Orchestrator.Bench;
using Orchestrator.Detection;

namespace Orchestrator.Year;

/// <summary>The year and the soak. A wait that times out ends the run.</summary>
sealed class Scenarios(Cluster cluster, Sampler sampler)
{
    /// <summary>A step lands in each certificate's renewal window. The absence lasts two of their lifetimes.</summary>
    const int Days = 400,
        StepDays = 25,
        LeavesOnDay = 50,
        ReturnsOnDay = 250;

    /// <summary>Far enough for every certificate and key to be renewed under the wrong clock.</summary>
    const int WrongDays = 64;

    readonly Workload _workload = new(cluster);
    readonly Credentials _credentials = new(cluster);
    int _firstElections,
        _firstFailures;

    public IEnumerable<Result> Results() =>
        [
            new("rounds of a deploy and a Job", _workload.Rounds, "rounds"),
            new("requests", _workload.Requests, "requests", Least: 1),
            new("failed requests", _workload.FailedRequests, "requests", Goal: 0),
            new("failed commands", cluster.FailedCommands - _firstFailures, "commands", Goal: 0),
            new("leader elections", cluster.Elections - _firstElections, "times"),
            .. _credentials.Results(),
            .. sampler.Results(),
        ];

    public async Task YearAsync()
    {
        await DeployAsync("0 2 * * *", "0 3 * * *");
        await using Repeater requests = new(0.25, _workload.RequestAsync);
        var absent = cluster.Lan.Hosts[^1];
        await using (new Repeater(5, sampler.SampleAsync))
        {
            for (var day = StepDays; day <= Days; day += StepDays)
            {
                if (day == LeavesOnDay)
                    await cluster.OrchAsync($"cordon {absent.Name}"); // the step's deploy empties it
                await StepAsync(day);
                if (day == LeavesOnDay)
                    await absent.CutPowerAsync();
                if (day != ReturnsOnDay)
                    continue;
                await cluster.Lan.ConnectAsync(absent, connected: true);
                cluster.Start(absent);
                await cluster.AwaitNodesAsync(cluster.Lan.Hosts.Count);
                await _credentials.AwaitFreshAsync();
                await cluster.OrchAsync($"uncordon {absent.Name}");
                cluster.Log($"{absent.Name} is back, without a new token");
            }
        }

        await StepAsync(Days + WrongDays);
        await cluster.RestartAsync(cluster.Servers[^1]);
        await cluster.SetDayAsync(Days);
        await cluster.AwaitOutputAsync("status", "its clock has jumped: back");
        await _credentials.AwaitFreshAsync();
        await cluster.RestartAsync(cluster.Servers[^1]);
        await StepAsync(Days + 1);
    }

    public async Task SoakAsync(int minutes)
    {
        var backupMinutes = Math.Clamp(minutes / 10, 1, 15);
        await DeployAsync("* * * * *", $"*/{backupMinutes} * * * *");
        await using Repeater requests = new(0.5, _workload.RequestAsync);
        await using Repeater samples = new(15, sampler.SampleAsync);
        for (
            var end = cluster.Elapsed + TimeSpan.FromMinutes(minutes);
            cluster.Elapsed < end;
            await cluster.DelayAsync(30)
        )
        {
            await _workload.ChurnAsync();
            await _credentials.AwaitFreshAsync();
            cluster.Log(
                $"round {_workload.Rounds}: {_workload.FailedRequests} failed requests, {cluster.Elections - _firstElections} elections"
            );
        }

        await _workload.AwaitSchedulesAsync(cluster.Now.AddMinutes(-backupMinutes));
    }

    async Task DeployAsync(string jobSchedule, string backupSchedule)
    {
        await _workload.DeployAsync(jobSchedule, backupSchedule);
        await _credentials.AwaitFreshAsync();
        (_firstElections, _firstFailures) = (cluster.Elections, cluster.FailedCommands);
        cluster.Log("the workloads run");
    }

    async Task StepAsync(int day)
    {
        await cluster.SetDayAsync(day);
        await _workload.ChurnAsync();
        await _workload.AwaitSchedulesAsync(cluster.Now.AddHours(-1));
        await _credentials.AwaitFreshAsync();
        cluster.Log($"day {day}");
    }
}
