using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.ControlPlane.Servers;
using Orchestrator.ControlPlane.Telemetry;
using Orchestrator.Diagnosis;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.State;
using Orchestrator.ServerCore;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Alerts;

/// <summary>On the leader: diagnoses the cluster periodically, to record incidents and, with a receiver, to alert.</summary>
sealed class AlertTask(
    ClusterStore store,
    ClusterChecks checks,
    ServerProbes probes,
    AlertEvidence evidence,
    IncidentStore incidents,
    TelemetryPeers peers,
    ControlPlaneOptions options,
    TimeProvider clock,
    ILogger<AlertTask> log
) : ILeaderTask
{
    /// <summary>A little over a third of the time to fire, so that jitter does not cost another round.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5.25);

    /// <summary>Without a receiver. The first round waits too, until nodes have reported to a new leader.</summary>
    static readonly TimeSpan IncidentInterval = TimeSpan.FromSeconds(10);

    public async Task RunAsync(Fence fence, CancellationToken token)
    {
        IncidentRecorder? recorder = options.KeepsMetrics
            ? new(store, evidence, incidents, peers, options.Outcomes)
            : null;
        try
        {
            while (true)
            {
                var inUse = AlertRecords.UntilInUseAsync(store, token);
                while (
                    recorder is not null
                    && await Task.WhenAny(inUse, Task.Delay(IncidentInterval, clock, token)) != inUse
                )
                    await RecordAsync(recorder, token);
                await inUse;
                await EvaluateAsync(fence, recorder, token);
            }
        }
        finally
        {
            options.Outcomes.Forget(DependencyChecks.MetricsHistory, (_, target) => target == IncidentRecorder.Target);
        }
    }

    async Task RecordAsync(IncidentRecorder recorder, CancellationToken token)
    {
        token.ThrowIfCancellationRequested();
        try
        {
            if (await DiagnoseAsync(token) is { } diagnoser)
                await recorder.RecordAsync(diagnoser, token);
        }
        catch (Exception failure) when (!token.IsCancellationRequested) // it must not restart the leader's other loops
        {
            options
                .Outcomes.For(DependencyChecks.MetricsHistory, IncidentRecorder.Target)
                .Failed(ErrorText.Of(failure));
        }
    }

    async Task EvaluateAsync(Fence fence, IncidentRecorder? recorder, CancellationToken token)
    {
        AlertEvaluator evaluator = new(store, fence, evidence, clock, log);
        using PeriodicTimer timer = new(Interval, clock);
        var (recording, round) = (Task.CompletedTask, 0L);
        do
        {
            if (await DiagnoseAsync(token) is not { } diagnoser)
                continue;
            await evaluator.EvaluateAsync(diagnoser, token);

            // Not awaited, so that a stalled disk delays no alert.
            if (round++ % 2 == 1 && recording.IsCompleted)
                recording = recorder?.RecordAsync(diagnoser, token) ?? recording;
        } while (AlertRecords.InUse(store.Current) && await timer.WaitForNextTickAsync(token));

        await recording;
    }

    async Task<Diagnoser?> DiagnoseAsync(CancellationToken token)
    {
        var (found, outcomes) = (checks.AllAsync(token), checks.OutcomesAsync(token));
        await Task.WhenAll(found, outcomes);
        return await probes.HasQuorumAsync(token) // a replaced leader may not know it yet
            ? new Measurements(await found, await outcomes).Diagnose(ClusterView.Of(store.Current), clock.GetUtcNow())
            : null;
    }
}
