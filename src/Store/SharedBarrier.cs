namespace Orchestrator.Store;

/// <summary>
/// One read barrier for all reads that wait for one. A read takes the next barrier to start, never the one under way:
/// that one may have been confirmed before the read began.
/// </summary>
sealed class SharedBarrier<T>(Func<Task<T>> barrier)
{
    readonly Lock _access = new();

    Task<T>? _running;
    Task<T>? _next;

    public Task<T> NextAsync()
    {
        lock (_access)
        {
            if (_running is null or { IsCompleted: true } && _next is null)
            {
                return _running = barrier();
            }

            return _next ??= AfterAsync(_running!); // null only when nothing ever ran, which the first arm takes
        }
    }

    async Task<T> AfterAsync(Task<T> running)
    {
        await ((Task)running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        lock (_access)
        {
            (_running, _next) = (_next, null);
        }

        return await barrier();
    }
}
