using Orchestrator.Store;

namespace Orchestrator.Daemon.Server;

/// <summary>Runs the <see cref="ElectionWarmUp"/> beside the server's start, or when a second server has joined.</summary>
sealed partial class ElectionWarmUpTask : IAsyncDisposable
{
    static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    readonly CancellationTokenSource _stopping = new();
    readonly Task _running;

    public ElectionWarmUpTask(ClusterStore store, StoreOptions options, string runDirectory, ILogger log) =>
        _running = Task.Run(() => RunAsync(store, options, runDirectory, log));

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
        _stopping.Dispose();
    }

    async Task RunAsync(ClusterStore store, StoreOptions options, string runDirectory, ILogger log)
    {
        try
        {
            await store.HasPeers.WaitAsync(_stopping.Token);
            _stopping.CancelAfter(Limit);
            Directory.CreateDirectory(
                runDirectory,
                UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
            );
            var directory = Path.Combine(runDirectory, $"warm-up-{options.RaftEndpoint}");
            await ElectionWarmUp.RunAsync(options, directory, _stopping.Token);
        }
        catch (Exception failure)
        {
            if (!store.IsSoleMember)
                LogSkipped(log, failure.Message);
        }
    }

    [LoggerMessage(
        2007,
        LogLevel.Information,
        "The first election may be slower, because its warm-up ended early: {Problem}"
    )]
    static partial void LogSkipped(ILogger log, string problem);
}
