using Google.Protobuf.Collections;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.NodeAgent.Volumes.Backups;

/// <summary>Runs the hooks and pauses of one backup in the containers that mount its volume.</summary>
sealed class BackupPods(
    NodeVolume volume,
    BackupVolume request,
    ClaimUsers users,
    IContainerCommands runtime,
    TimeProvider clock
) : IDisposable
{
    const int MaxHookOutput = 300;

    /// <summary>The backup and its <see cref="SpaceGuard"/> both pause.</summary>
    readonly SemaphoreSlim _pausing = new(1);

    public TimeSpan LongestPause { get; private set; }

    public HashSet<string> RunningUids() =>
        [.. users.ContainersOf(volume).Where(IsRunning).Select(each => each.PodUid)];

    public async Task<T> WithHooksAsync<T>(Func<Task<T>> work, CancellationToken cancel)
    {
        try
        {
            await HookAsync("pre", request.PreHook, cancel);
            return await work();
        }
        finally
        {
            // Also if the backup is cancelled: it undoes the first hook.
            await HookAsync("post", request.PostHook, CancellationToken.None);
        }
    }

    /// <summary>Runs work during which no container may write.</summary>
    /// <returns>When the pause began.</returns>
    public async Task<DateTimeOffset> AtOneInstantAsync(Func<CancellationToken, Task> work, CancellationToken cancel)
    {
        var containers = users.ContainersOf(volume);
        var instant = await PauseAsync(containers, work, cancel);
        var paused = containers.Where(IsRunning).Select(each => each.Id);
        return
            users.ContainersOf(volume).Except(containers).FirstOrDefault(each => !paused.Contains(each.Id)) is { } late
            ? throw new IOException($"container {late.Name} of pod {late.Pod} started during the backup; try again")
            : instant;
    }

    public Task WhilePausedAsync(Func<Task> work) =>
        PauseAsync(users.ContainersOf(volume), _ => work(), CancellationToken.None);

    public void Dispose() => _pausing.Dispose();

    async Task<DateTimeOffset> PauseAsync(
        IEnumerable<ClaimContainer> containers,
        Func<CancellationToken, Task> work,
        CancellationToken cancel
    )
    {
        List<string> running = [.. containers.Where(IsRunning).Select(each => each.Id)];
        await _pausing.WaitAsync(cancel);
        var (instant, started) = (clock.GetUtcNow(), clock.GetTimestamp());
        try
        {
            return await ContainerPause.DuringAsync(
                runtime,
                running,
                request.MaxPauseSeconds,
                async limit =>
                {
                    await work(limit);
                    return instant;
                },
                cancel
            );
        }
        finally
        {
            if (running.Count > 0 && clock.GetElapsedTime(started) is var pause && pause > LongestPause)
                LongestPause = pause;
            _pausing.Release();
        }
    }

    // A volume that no container has open needs no hook.
    async Task HookAsync(string name, RepeatedField<string> command, CancellationToken cancel)
    {
        // A frozen container can't start a command.
        await _pausing.WaitAsync(cancel);
        _pausing.Release();
        List<ClaimContainer> running = [.. users.ContainersOf(volume).Where(IsRunning)];
        if (command.Count == 0 || running.Count == 0)
            return;
        var container = running.Find(each => request.HookContainer.Length == 0 || each.Name == request.HookContainer)
            ?? throw new IOException($"no running container named {request.HookContainer} mounts the claim");
        try
        {
            var timeout = TimeSpan.FromSeconds(request.HookTimeoutSeconds);
            var result = await runtime.ExecAsync(container.Id, command, timeout, cancel);
            if (result.ExitCode != 0)
                throw new IOException(
                    $"the {name} hook in pod {container.Pod} exited with {result.ExitCode}: "
                        + string.Concat(
                            result.Output.Take(MaxHookOutput).Select(each => char.IsControl(each) ? ' ' : each)
                        )
                );
        }
        catch (TimeoutException)
        {
            throw new IOException(
                $"the {name} hook in pod {container.Pod} timed out after {request.HookTimeoutSeconds} s"
            );
        }
    }

    static bool IsRunning(ClaimContainer container) => container.Stage == ContainerStage.Running;
}
