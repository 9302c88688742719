namespace Orchestrator.Store.Raft;

/// <summary>
/// When this member sends its pre-votes. DotNext draws its timeout once and refuses votes until that has passed, so it
/// gets a fixed timeout, and each attempt waits here for a fresh random time instead.
/// </summary>
/// <param name="timeout">The election timeout, which separates two attempts.</param>
/// <param name="spread">The longest random delay.</param>
/// <param name="turn">How long another member's election is given to finish.</param>
sealed class Campaign(TimeSpan timeout, TimeSpan spread, TimeSpan turn, TimeProvider time, Func<double> random)
{
    readonly Lock _access = new();
    Attempt? _attempt;

    /// <summary>Delays one pre-vote. Those of one attempt share the delay, since the tally waits for all.</summary>
    /// <param name="retransmission">Of a distant member. A heartbeat that comes this late still cancels the election.</param>
    public async Task WaitAsync(TimeSpan retransmission, CancellationToken token)
    {
        var attempt = Current();
        var distance = retransmission * (0.25 + (0.75 * attempt.Share));
        while (!attempt.Ended.Task.IsCompleted && Left(attempt) + distance is { TotalMilliseconds: >= 1 } left)
            await await Task.WhenAny(attempt.Ended.Task, Task.Delay(left, time, token));
    }

    /// <summary>Another member has asked first. Waiting for its election, once, avoids a split vote.</summary>
    public void Yield()
    {
        lock (_access)
        {
            if (_attempt is { HasYielded: false } attempt && Elapsed(attempt) is var now && now < attempt.Delay)
                (attempt.Delay, attempt.HasYielded) = (now + turn > attempt.Delay ? now + turn : attempt.Delay, true);
        }
    }

    /// <summary>The leader has resigned. Its followers take turns, so the first needs no delay.</summary>
    public void Succeed(int rank)
    {
        lock (_access)
            _attempt = new(time.GetTimestamp(), 0) { Delay = turn * rank };
    }

    /// <summary>There is a leader. DotNext's timer restarts only when the waiting pre-votes have been refused.</summary>
    public void End()
    {
        lock (_access)
        {
            _attempt?.Ended.TrySetResult();
            _attempt = null;
        }
    }

    Attempt Current()
    {
        lock (_access)
        {
            if (_attempt is null || Elapsed(_attempt) >= timeout)
            {
                var share = random();
                _attempt = new(time.GetTimestamp(), share) { Delay = spread * share };
            }

            return _attempt;
        }
    }

    TimeSpan Left(Attempt attempt)
    {
        lock (_access)
            return attempt.Delay - Elapsed(attempt);
    }

    TimeSpan Elapsed(Attempt attempt) => time.GetElapsedTime(attempt.Started);

    sealed record Attempt(long Started, double Share)
    {
        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TimeSpan Delay { get; set; }

        public bool HasYielded { get; set; }
    }
}
