using Google.Protobuf.Collections;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.NodeAgent.Volumes.Backups;

/// <summary>Runs the hooks and pauses of one backup in the containers that mount its volumes.</summary>
sealed class BackupPods(
    IReadOnlyList<(NodeVolume Volume, BackupVolume Request)> volumes,
    ClaimUsers users,
    IContainerCommands runtime,
    TimeProvider clock
) : IDisposable
{
    const int MaxHookOutput = 300;

    /// <summary>The backup and its <see cref="SpaceGuard"/> both pause.</summary>
    readonly SemaphoreSlim _pausing = new(1);

    public TimeSpan LongestPause { get; private set; }

    public HashSet<string> RunningUids() => [.. Containers().Where(IsRunning).Select(each => each.PodUid)];

    public async Task<T> WithHooksAsync<T>(Func<Task<T>> work, CancellationToken cancel)
    {
        try
        {
            await HooksAsync("pre", each => each.PreHook, cancel);
            return await work();
        }
        finally
        {
            // Also if the backup is cancelled: it undoes the first hook.
            await HooksAsync("post", each => each.PostHook, CancellationToken.None);
        }
    }

    /// <summary>Runs work during which no container may write.</summary>
    /// <returns>When the pause began.</returns>
    public async Task<DateTimeOffset> AtOneInstantAsync(Func<CancellationToken, Task> work, CancellationToken cancel)
    {
        var containers = Containers();
        var instant = await PauseAsync(containers, work, cancel);
        var paused = containers.Where(IsRunning).Select(each => each.Id);
        return Containers().Except(containers).FirstOrDefault(each => !paused.Contains(each.Id)) is { } late
            ? throw new IOException($"container {late.Name} of pod {late.Pod} started during the backup; try again")
            : instant;
    }

    public Task WhilePausedAsync(Func<Task> work) => PauseAsync(Containers(), _ => work(), CancellationToken.None);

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
                volumes.Max(each => each.Request.MaxPauseSeconds),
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

    List<ClaimContainer> Containers() => [.. volumes.SelectMany(each => users.ContainersOf(each.Volume)).Distinct()];

    async Task HooksAsync(string name, Func<BackupVolume, RepeatedField<string>> commandOf, CancellationToken cancel)
    {
        // A frozen container can't start a command.
        await _pausing.WaitAsync(cancel);
        _pausing.Release();
        HashSet<(string, RepeatedField<string>)> done = [];
        IOException? failure = null;
        foreach (var (volume, request) in volumes.Where(each => commandOf(each.Request).Count > 0))
        {
            try
            {
                // Claims of one schedule have the same hooks, which run once in a container.
                if (HookContainer(volume, request) is { } container && done.Add((container.Id, commandOf(request))))
                    await HookAsync(name, container, commandOf(request), request, cancel);
            }
            catch (IOException failed) when (name == "post")
            {
                failure ??= failed; // the other containers still need theirs
            }
        }

        if (failure is not null)
            throw failure;
    }

    // A volume that no container has open needs no hook.
    ClaimContainer? HookContainer(NodeVolume volume, BackupVolume request) =>
        users.ContainersOf(volume).Where(IsRunning).ToList() is [_, ..] running
            ? running.Find(each => request.HookContainer.Length == 0 || each.Name == request.HookContainer)
                ?? throw new IOException($"no running container named {request.HookContainer} mounts the claim")
            : null;

    async Task HookAsync(
        string name,
        ClaimContainer container,
        RepeatedField<string> command,
        BackupVolume request,
        CancellationToken cancel
    )
    {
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
