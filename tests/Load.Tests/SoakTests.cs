using Orchestrator.Load.Scenarios;

namespace Orchestrator.Load.Tests;

/// <summary>At small scale; `./bench.sh load --scenario soak --soak-minutes 1440` is a day, and tells whether anything grows.</summary>
public sealed class SoakTests
{
    [Fact]
    public async Task Where_nothing_is_made_to_fail_nothing_restarts_is_taken_for_lost_or_is_logged_as_an_error()
    {
        var scenario = Scenario.All(soak: TimeSpan.FromSeconds(15), default, default).Single(each => each.Name == "soak");
        var recording = await LoadRun.RunAsync(scenario, TimeProvider.System, default);
        Answers.AssertAllGood(recording, 300);
        Assert.Contains(recording.Findings, finding => finding.Most is not null);
        Assert.True(recording.Findings.All(finding => finding.IsMet), string.Join('\n', [.. recording.Findings.Select(finding => $"{finding}"), .. recording.Complaints]));
    }
}
