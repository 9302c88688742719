using Orchestrator.Load.Scenarios;

namespace Orchestrator.Load.Tests;

/// <summary>At small scale; `./bench.sh load --scenario soak --soak-minutes 1440` is a day, and tells whether anything grows.</summary>
public sealed class SoakTests
{
    [Fact]
    public async Task Where_nothing_is_made_to_fail_nothing_restarts_or_is_taken_for_lost()
    {
        var scenario = Scenario.All(soak: TimeSpan.FromSeconds(15), default, default).Single(each => each.Name == "soak");
        var recording = await LoadRun.RunAsync(scenario, TimeProvider.System, default);
        Answers.AssertAllGood(recording, 300);

        // Not the errors in the logs: on a machine that stalls for two seconds a silo is declared dead, and says so.
        foreach (var name in (string[])["daemons that ended", "containers that ended unasked", "nodes taken for lost"])
            Assert.True(recording.Findings.Single(finding => finding.Name == name).Value == 0, string.Join('\n', [name, .. recording.Complaints]));
    }
}
