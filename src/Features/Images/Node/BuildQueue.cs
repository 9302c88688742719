using Orchestrator.Contracts;

namespace Orchestrator.NodeAgent.Builds;

/// <summary>Shares a node's concurrent builds between users.</summary>
sealed class BuildQueue
{
    /// <summary>More would only share the same cores and disk. The others wait.</summary>
    public const int MaxBuilds = 4;

    readonly FairLimiter _users = new(MaxBuilds);

    /// <param name="send">Tells the user of a wait.</param>
    public async Task RunAsync(
        BuildStart start,
        Func<BuildReply, Task> send,
        Func<Task> build,
        CancellationToken cancel
    )
    {
        var waiting = _users.AcquireAsync(start.User, cancel);
        var noting = waiting.IsCompleted
            ? Task.CompletedTask
            : send(
                new() { Note = $"waiting: the node runs {MaxBuilds} builds at a time, and {MaxBuilds - 1} of one user" }
            );
        using var permit = await waiting;
        await noting;
        await build();
    }
}
