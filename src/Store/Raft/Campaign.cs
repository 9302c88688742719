namespace Orchestrator.Store.Raft;

/// <summary>
/// When this member sends its pre-votes, and when it counts them. DotNext draws its timeout once and refuses votes until
/// that has passed, so it gets a fixed timeout, and each attempt waits here for a fresh random time instead.
/// </summary>
/// <param name="timeout">The election timeout, which separates two attempts.</param>
/// <param name="spread">The longest random delay.</param>
/// <param name="turn">The time between the attempts of two followers in a handover.</param>
sealed class Campaign(TimeSpan timeout, TimeSpan spread, TimeSpan turn, TimeProvider time, Func<double> random)
{
    readonly Lock _access = new();
    TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    Attempt? _attempt;
    (long Since, TimeSpan For)? _yielding;

    /// <summary>Delays one pre-vote. Those of one attempt share the delay, since the tally waits for all.</summary>
    /// <param name="retransmission">Of a distant member. A heartbeat that comes this late still cancels the election.</param>
    public async Task WaitAsync(TimeSpan retransmission, CancellationToken token)
    {
        var attempt = Current();
        var delay = attempt.Delay + (retransmission * (0.25 + (0.75 * attempt.Share)));
        await WaitAsync(() => delay - time.GetElapsedTime(attempt.Started), token);
        attempt.HasAsked = true;
    }

    /// <summary>Delays the response to one of this member's pre-votes while it yields.</summary>
    public Task WaitToCountAsync(CancellationToken token) => WaitAsync(static () => TimeSpan.Zero, token);

    /// <summary>
    /// This member has granted another's pre-vote, and waits for that election, so that the vote is not split. If it has
    /// asked too, the other may be waiting as well: they then go on in the order of their addresses.
    /// </summary>
    /// <param name="place">This member's place in that order, between 0 and 1.</param>
    public void Yield(double place)
    {
        lock (_access)
        {
            // Once in each timeout, or a member that always asks and never wins would keep this one from campaigning.
            if (_yielding is var (since, _) && time.GetElapsedTime(since) < timeout)
                return;
            var hasAsked = _attempt is { HasAsked: true } attempt && time.GetElapsedTime(attempt.Started) < timeout;
            _yielding = (time.GetTimestamp(), timeout / 2 * (hasAsked ? place : 1));
        }
    }

    /// <summary>The leader has resigned. Its followers take turns, so the first needs no delay.</summary>
    public void Succeed(int rank)
    {
        lock (_access)
            _attempt = new(time.GetTimestamp(), 0, turn * rank);
    }

    /// <summary>There is a leader. DotNext's timer restarts only when the waiting pre-votes have been refused.</summary>
    public void End()
    {
        lock (_access)
        {
            _ended.SetResult();
            (_ended, _attempt, _yielding) = (new(TaskCreationOptions.RunContinuationsAsynchronously), null, null);
        }
    }

    Attempt Current()
    {
        lock (_access)
        {
            if (_attempt is null || time.GetElapsedTime(_attempt.Started) >= timeout)
            {
                var share = random();
                _attempt = new(time.GetTimestamp(), share, spread * share);
            }

            return _attempt;
        }
    }

    async Task WaitAsync(Func<TimeSpan> delayLeft, CancellationToken token)
    {
        var ended = Volatile.Read(ref _ended).Task;
        while (!ended.IsCompleted && Longer(delayLeft(), YieldLeft()) is { TotalMilliseconds: >= 1 } left)
            await await Task.WhenAny(ended, Task.Delay(left, time, token));

        static TimeSpan Longer(TimeSpan one, TimeSpan other) => one > other ? one : other;
    }

    TimeSpan YieldLeft()
    {
        lock (_access)
            return _yielding is var (since, length) ? length - time.GetElapsedTime(since) : TimeSpan.Zero;
    }

    sealed record Attempt(long Started, double Share, TimeSpan Delay)
    {
        public bool HasAsked { get; set; }
    }
}
