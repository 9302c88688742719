namespace Orchestrator.Oci;

/// <summary>An asynchronous mutex for each key. A key takes memory only while it is held.</summary>
public sealed class KeyedLock<TKey>
    where TKey : notnull
{
    readonly Dictionary<TKey, Task> _held = [];

    public async Task<IDisposable> AcquireAsync(TKey key, CancellationToken cancel)
    {
        TaskCompletionSource released = new(TaskCreationOptions.RunContinuationsAsynchronously);
        while (true)
        {
            Task holder;
            lock (_held)
            {
                if (_held.TryAdd(key, released.Task))
                    return new Holding(this, key, released);
                holder = _held[key];
            }

            await holder.WaitAsync(cancel);
        }
    }

    sealed class Holding(KeyedLock<TKey> owner, TKey key, TaskCompletionSource released) : IDisposable
    {
        public void Dispose()
        {
            lock (owner._held)
            {
                if (released.TrySetResult())
                    owner._held.Remove(key);
            }
        }
    }
}
