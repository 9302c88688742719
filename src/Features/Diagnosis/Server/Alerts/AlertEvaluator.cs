using Microsoft.Extensions.Logging;
using Orchestrator.Diagnosis.Alerts;
using Orchestrator.Diagnosis.Outcomes;
using Orchestrator.Model.State;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Alerts;

/// <summary>
/// One leader's alerting. It works from memory and copies changes to the store for the next leader, so that alerts
/// still go out when a full or stalled disk stops writes.
/// </summary>
sealed partial class AlertEvaluator
{
    /// <summary>Keeps a transaction well below its size limit.</summary>
    const int MaxWrites = 200;

    static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(3);

    readonly ClusterStore _store;
    readonly Fence? _fence;
    readonly AlertEvidence _evidence;
    readonly TimeProvider _clock;
    readonly ILogger _log;
    readonly AlertTracker _tracker;
    readonly AlertDispatcher _dispatcher;
    readonly long _began;
    bool _lastWriteFailed;

    public AlertEvaluator(ClusterStore store, Fence? fence, AlertEvidence evidence, TimeProvider clock, ILogger log)
    {
        (_store, _fence, _evidence, _clock, _log) = (store, fence, evidence, clock, log);
        _tracker = new(AlertRecords.Alerts(store.Current));
        _dispatcher = new(_tracker, evidence, clock, log);
        _began = clock.GetTimestamp();
    }

    public Task EvaluateAsync(IReadOnlyList<Diagnosis.Finding> checks, OutcomeSet outcomes, CancellationToken token) =>
        EvaluateAsync(
            new Diagnosis.Measurements(checks, outcomes).Diagnose(
                Diagnosis.ClusterView.Of(_store.Current),
                _clock.GetUtcNow()
            ),
            token
        );

    public async Task EvaluateAsync(Diagnosis.Diagnoser diagnoser, CancellationToken token)
    {
        var (state, now) = (_store.Current, _clock.GetUtcNow());
        var settings = AlertRecords.Settings(state);
        if (settings.Receivers.Count == 0)
        {
            await WriteAsync(AlertRecords.Save(state, []), token);
            return;
        }

        var seen = RootCauses.Observe(diagnoser, diagnoser.Unsettled, _tracker.Firing());
        _tracker.Step(seen, settings, now, _evidence.Describe);

        // Saved first: if this leader dies after sending, the next one repeats the same id and sends the resolution.
        var isSaved = await WriteAsync(AlertRecords.Save(state, _tracker.Alerts), token);

        // Leaders that keep being replaced never get to fire an alert.
        var canAlert = isSaved && _clock.GetElapsedTime(_began) >= AlertTracker.FireAfter;
        await foreach (var result in _dispatcher.DeliverAsync(state, canAlert, [], token))
        {
            var current = _store.Current;
            var writes = AlertRecords.Save(current, _tracker.Alerts);
            if (result.Failure is null || result.KeepsFailing)
                writes.AddRange(AlertRecords.SetFailure(current, result.Receiver, result.Failure));
            await WriteAsync(writes, token);
        }
    }

    async Task<bool> WriteAsync(List<Operation> operations, CancellationToken token)
    {
        if (operations.Count == 0)
            return true;
        Command command = new($"{Guid.NewGuid():N}", _clock.GetUtcNow(), "alerts")
        {
            Fence = _fence,
            Operations = [.. operations.Take(MaxWrites)],
        };
        string? failure;
        try
        {
            var result = await _store.WriteAsync(command, token).WaitAsync(WriteTimeout, _clock, token);
            failure = result is Applied ? null : $"{result}";
        }
        catch (Exception unavailable) when (unavailable is StoreUnavailableException or TimeoutException)
        {
            failure = unavailable.Message;
        }

        if (failure is not null && !_lastWriteFailed)
            LogNotSaved(_log, failure);
        _lastWriteFailed = failure is not null;
        return failure is null;
    }

    [LoggerMessage(7951, LogLevel.Warning, "Failed to save the state of alerts; will retry: {Failure}")]
    static partial void LogNotSaved(ILogger log, string failure);
}
