using Orchestrator.Load.Running;
using Orchestrator.Load.Scenarios;

namespace Orchestrator.Load;

/// <summary>One scenario from a fresh cluster to the last answer.</summary>
public static class LoadRun
{
    public static async Task<Recording> RunAsync(Scenario scenario, TimeProvider clock, CancellationToken token)
    {
        await using var cluster = await LoadedCluster.StartAsync(scenario.Options);
        using var running = CancellationTokenSource.CreateLinkedTokenSource(token); // watches of the preparation last as long
        try
        {
            await scenario.PrepareAsync(cluster, running.Token);
            using var loading = CancellationTokenSource.CreateLinkedTokenSource(token);
            var meanwhile = scenario.MeanwhileAsync(cluster, loading.Token);
            var requests = OpenLoop.RunAsync(scenario.Stages.Concat(scenario.Overtime()), (number, cancel) => scenario.StepAsync(cluster, number, cancel), clock, loading.Token);
            if (!(await Task.WhenAny(requests, meanwhile)).IsFaulted) await requests; // a run that is lost does not go on for hours
            await loading.CancelAsync();
            await meanwhile; // it ends whole, so that the cluster does
            var recording = await requests;
            await running.CancelAsync();
            recording.Findings = scenario.Findings(cluster);
            if (recording.Failed > 0 || !recording.Findings.All(finding => finding.IsMet)) recording.Complaints = cluster.Complaints();
            return recording;
        }
        finally
        {
            await scenario.CleanAsync();
        }
    }
}
