namespace Orchestrator.NodeAgent.Volumes.Backups;

/// <summary>
/// Keeps a copy of reflinks from filling its filesystem, since each block that pods overwrite or delete stays allocated
/// for it. Below a floor of free space it freezes the pods, cancels the backup and frees the copy.
/// </summary>
/// <param name="whilePaused">Runs work while the volume's containers are frozen.</param>
sealed class SpaceGuard(
    StagingDirectory copy,
    Func<long> freeBytes,
    long floorBytes,
    Func<Func<Task>, Task> whilePaused
) : IDisposable
{
    /// <summary>btrfs reserves more than it will write, so a flush may end the shortage. Each try is a pause.</summary>
    const int MaxFlushes = 3;

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    readonly CancellationTokenSource _tripped = new();
    readonly SemaphoreSlim _copyInUse = new(1);
    readonly Lock _cloning = new();

    /// <summary>Runs the backup and deletes the copy.</summary>
    /// <returns>False if the backup was cancelled for lack of space.</returns>
    public async Task<bool> RunAsync(Func<CancellationToken, Task> backUp, CancellationToken cancel)
    {
        using CancellationTokenSource done = new();
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, _tripped.Token);
        var watching = WatchAsync(done.Token);
        try
        {
            await backUp(either.Token);
            return true;
        }
        catch (OperationCanceledException) when (_tripped.IsCancellationRequested && !cancel.IsCancellationRequested)
        {
            return false;
        }
        finally
        {
            try
            {
                if (_tripped.IsCancellationRequested)
                    await DiskWork.RunAsync(copy.TruncateLargeFiles);
                await DiskWork.RunAsync(copy.Delete);
            }
            finally
            {
                await done.CancelAsync();
                await watching;
            }
        }
    }

    /// <summary>The copy is not freed during this work, which must end when the backup is cancelled.</summary>
    public async Task UseCopyAsync(Func<Task> work)
    {
        await _copyInUse.WaitAsync();
        try
        {
            _tripped.Token.ThrowIfCancellationRequested();
            await work();
        }
        finally
        {
            _copyInUse.Release();
        }
    }

    /// <summary>For the writer of the copy. It flushes early, so that its own reservations pause no pod.</summary>
    public void RequireSpace()
    {
        if (freeBytes() >= floorBytes + (floorBytes / 2) || !IsShortAfterFlush())
            return;
        _tripped.Cancel();
        throw new OperationCanceledException(_tripped.Token);
    }

    /// <summary>XFS reserves an extent's size while it clones it, which must not be taken for a shortage.</summary>
    public bool Clone(Func<bool> reflink)
    {
        lock (_cloning)
            return reflink();
    }

    public void Dispose()
    {
        _tripped.Dispose();
        _copyInUse.Dispose();
    }

    async Task WatchAsync(CancellationToken done)
    {
        try
        {
            var isFreed = false;
            for (var flushes = 0; !isFreed && !done.IsCancellationRequested; flushes++)
            {
                // The polling thread starts the pause itself: the thread pool may be busy.
                await await DiskWork.RunAsync(() =>
                    WaitForShortage(done)
                        ? whilePaused(async () =>
                        {
                            isFreed = flushes == MaxFlushes || await DiskWork.RunAsync(IsShortAfterFlush);
                            if (isFreed)
                                await FreeCopyAsync();
                        })
                        : Task.CompletedTask
                );
            }
        }
        catch (IOException)
        {
            // Without a measurement or a pause, only dropping the copy protects the pods.
            await FreeCopyAsync();
        }
    }

    bool WaitForShortage(CancellationToken done)
    {
        while (!done.WaitHandle.WaitOne(PollInterval))
        {
            if (freeBytes() < floorBytes)
                return true;
        }

        return false;
    }

    bool IsShortAfterFlush()
    {
        copy.Flush();
        lock (_cloning)
            return freeBytes() < floorBytes;
    }

    async Task FreeCopyAsync()
    {
        await _tripped.CancelAsync();
        await _copyInUse.WaitAsync();
        _copyInUse.Release();
        await DiskWork.RunAsync(() =>
        {
            copy.TruncateLargeFiles();
            if (!IsShortAfterFlush())
                return;
            copy.Delete();
            copy.Flush();
        });
    }
}
