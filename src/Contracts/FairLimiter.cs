namespace Orchestrator.Contracts;

/// <summary>A concurrency limit that tenants share. None gets every permit, and those that wait are served round-robin.</summary>
/// <param name="permits">At least 2: one is always left for other tenants.</param>
/// <param name="queueLimit">Waiters of one tenant.</param>
public sealed class FairLimiter(int permits, int queueLimit = int.MaxValue)
{
    readonly Lock _lock = new();
    readonly FairQueue<TaskCompletionSource> _waiting = new();
    readonly List<string> _holders = [];

    /// <returns>A permit, which disposing releases; null if the tenant's queue is full.</returns>
    public async Task<IDisposable?> AcquireAsync(string tenant, CancellationToken cancel)
    {
        TaskCompletionSource granted = new(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            if (_waiting.CountOf(tenant) >= queueLimit)
                return null;
            _waiting.Enqueue(tenant, granted);
            Grant();
        }

        await using (cancel.Register(Withdraw))
            await granted.Task;
        return new Permit(this, tenant);

        void Withdraw()
        {
            lock (_lock)
            {
                if (_waiting.Remove(tenant, granted))
                    granted.SetCanceled(cancel);
            }
        }
    }

    void Grant()
    {
        while (_holders.Count < permits && _waiting.Dequeue(MayHoldMore) is var (tenant, granted))
        {
            _holders.Add(tenant);
            granted.SetResult();
        }
    }

    bool MayHoldMore(string tenant) => _holders.Count(holder => holder == tenant) < permits - 1;

    sealed class Permit(FairLimiter limiter, string tenant) : IDisposable
    {
        bool _isReleased;

        public void Dispose()
        {
            lock (limiter._lock)
            {
                if (_isReleased)
                    return;
                _isReleased = true;
                limiter._holders.Remove(tenant);
                limiter.Grant();
            }
        }
    }
}
