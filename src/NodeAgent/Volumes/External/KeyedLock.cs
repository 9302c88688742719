namespace Orchestrator.NodeAgent.Volumes.External;

/// <summary>An asynchronous lock for each key. A key that nobody holds costs nothing.</summary>
sealed class KeyedLock
{
    readonly System.Collections.Concurrent.ConcurrentDictionary<string, Task> _held = [];

    public async Task<IDisposable> TakeAsync(string key, CancellationToken cancel)
    {
        TaskCompletionSource released = new(TaskCreationOptions.RunContinuationsAsynchronously);
        while (_held.GetOrAdd(key, released.Task) is var holder && holder != released.Task)
            await holder.WaitAsync(cancel);
        return new Turn(this, key, released);
    }

    sealed class Turn(KeyedLock owner, string key, TaskCompletionSource released) : IDisposable
    {
        public void Dispose()
        {
            owner._held.TryRemove(KeyValuePair.Create(key, released.Task));
            released.TrySetResult();
        }
    }
}
