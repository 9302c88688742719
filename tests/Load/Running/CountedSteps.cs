namespace Orchestrator.Load.Running;

/// <summary>Numbers and records a scenario's requests for a driver that only decides when each one starts.</summary>
public sealed class CountedSteps(Func<long, CancellationToken, Task<Outcome>> step, TimeProvider clock)
{
    readonly Lazy<long> _began = new(clock.GetTimestamp);
    long _started;

    public Recording Recording { get; } = new();

    /// <summary>Runs the next request. What it throws is a failure.</summary>
    public async Task<Outcome> RunAsync(CancellationToken token)
    {
        var arrival = clock.GetElapsedTime(_began.Value);
        Outcome outcome;
        try
        {
            outcome = await step(Interlocked.Increment(ref _started) - 1, token);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            outcome = Outcome.Failed(OpenLoop.Word(failure));
        }

        Recording.Add(arrival, outcome.Took ?? clock.GetElapsedTime(_began.Value) - arrival, outcome);
        return outcome;
    }

    public Task RunStagesAsync(IEnumerable<Stage> stages, CancellationToken token) =>
        OpenLoop.RunAsync(stages, (_, cancel) => RunAsync(cancel), clock, token);
}
