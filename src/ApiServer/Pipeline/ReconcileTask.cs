using Orchestrator.Contracts.Time;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Pipeline;

/// <summary>A leader task that decides from the state after each relevant change.</summary>
/// <param name="author">Of its writes, in the history.</param>
public abstract class ReconcileTask(string author, ClusterStore store, RequestPipeline pipeline, TimeProvider clock)
    : ILeaderTask
{
    /// <summary>Keeps a command small. The rest follows in the next round.</summary>
    const int MaxOperations = 256;

    static readonly TimeSpan AfterConflict = TimeSpan.FromMilliseconds(50),
        AfterOutage = TimeSpan.FromMilliseconds(250);

    protected DateTimeOffset Now => clock.GetUtcNow();

    protected bool HasElapsed(DateTimeOffset? since, TimeSpan age) => since is { } time && clock.HasElapsed(time, age);

    public async Task RunAsync(Fence fence, CancellationToken token)
    {
        while (true)
        {
            var state = store.Current;
            try
            {
                await ObserveAsync(state, token);
                if (Decide(state, new Ids(Random.Shared.Next())).Take(MaxOperations).ToList() is [_, ..] operations)
                    await WriteAsync(fence, operations, token);
                else
                    await store.ChangeAsync(state.Revision, Concerns, Interval, clock, token);
            }
            catch (StoreUnavailableException)
            {
                await Task.Delay(AfterOutage, clock, token); // the store logs why
            }
        }
    }

    /// <summary>Gathers what a decision needs besides the state.</summary>
    protected virtual Task ObserveAsync(ClusterState state, CancellationToken token) => Task.CompletedTask;

    protected abstract IEnumerable<Operation> Decide(ClusterState state, Ids ids);

    protected abstract bool Concerns(Change change);

    /// <summary>After this long it decides again without a change.</summary>
    protected virtual TimeSpan Interval => Timeout.InfiniteTimeSpan;

    async Task WriteAsync(Fence fence, List<Operation> operations, CancellationToken token)
    {
        try
        {
            if (await pipeline.WriteAsync(author, fence, operations, token) is not Applied)
                await Task.Delay(AfterConflict, clock, token);
        }
        catch (CommandTooLargeException) when (operations.Count > 1)
        {
            // One user's oversized object must not hold up the others. Its own failure is thrown, and so logged.
            await Task.WhenAll(operations.Select(each => WriteAsync(fence, [each], token)));
        }
    }
}

public static class StoreWaits
{
    /// <summary>Waits for a relevant change, the timeout, or a jump of the clock from which that was computed.</summary>
    public static async Task ChangeAsync(
        this ClusterStore store,
        long after,
        Func<Change, bool> concerns,
        TimeSpan timeout,
        TimeProvider clock,
        CancellationToken token
    )
    {
        using var timer = new CancellationTokenSource(timeout, clock);
        using var expired = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, clock.NextJump());
        await store.ChangeAsync(after, concerns, token, expired.Token);
    }
}
