using Orchestrator.Load.Scenarios;

namespace Orchestrator.Load.Tests;

/// <summary>At small scale; `./bench.sh load --scenario pod-churn` has thousands of pods.</summary>
public sealed class PodChurnTests
{
    [Fact]
    public async Task A_service_is_answered_for_by_its_own_pods_only_however_fast_addresses_pass_to_others()
    {
        var scenario = Scenario.All(default, default, churn: TimeSpan.FromSeconds(15)).Single(each => each.Name == "pod-churn");
        var recording = await LoadRun.RunAsync(scenario, TimeProvider.System, default);
        Answers.AssertAllGood(recording, 900);
    }
}
