namespace Orchestrator.NodeAgent.Supervision;

/// <summary>Lets a loop sleep until some state changes.</summary>
sealed class ChangeSignal
{
    TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes at the next change. Take it before reading the state, or a change in between is missed.</summary>
    public Task Next => Volatile.Read(ref _next).Task;

    /// <summary>Call it after changing the state.</summary>
    public void Notify() =>
        Interlocked.Exchange(ref _next, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    /// <summary>Checks the condition now and after each change.</summary>
    public async Task UntilAsync(Func<bool> condition, CancellationToken cancel)
    {
        for (var changed = Next; !condition(); changed = Next)
            await changed.WaitAsync(cancel);
    }
}
