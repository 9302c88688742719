using Orchestrator.Runtime.Launch;
using Orchestrator.Runtime.Syscalls;

namespace Orchestrator.Runtime.Shim;

/// <summary>The end of a pod that must run at most once, if nobody puts it off. Only such a pod has a watchdog.</summary>
sealed partial class ShimServer
{
    const int LastResort = 9; // SIGKILL
    const int Terminate = 15; // SIGTERM

    readonly Fence _fence = new();
    Launched? _watchdog;

    // Their pids are children of ours that are not reaped yet, so no number can have passed to another process.
    List<PodContainer> Living => [.. _containers.Values.Where(container => container is { IsListed: true, IsStopped: false })];

    void PutOffFence(Request request)
    {
        _fence.PutOff(request.Milliseconds, request.Until, request.GraceMilliseconds);
        if (_watchdog is null) Guard();
    }

    void LiftFence()
    {
        _fence.Lift();
        Dismiss(_watchdog);
        _watchdog = null;
    }

    /// <summary>Has all that live now killed in time. Those before stay guarded until then.</summary>
    void Guard()
    {
        if (!_fence.IsSet) return;
        var before = _watchdog;
        _watchdog = Watchdog.Start(_fence.Timer, Environment.ProcessId, Living.Select(container => container.Record.Pid));
        Dismiss(before);
    }

    static void Dismiss(Launched? watchdog)
    {
        if (watchdog is null) return;
        Kernel.Signal(watchdog.PidFd, LastResort);
        watchdog.Dispose();
    }

    /// <summary>A new container that can't be guarded must not come to run.</summary>
    void GuardOrKill(PodContainer container)
    {
        try
        {
            Guard();
        }
        catch (Exception e) when (e is SyscallException or LaunchException or InvalidOperationException)
        {
            Kernel.Signal(container.Record.Pid, LastResort);
            Trouble($"{container.Record.Id} was killed, for nobody would end it in time: {e.Message}");
        }
    }

    void EnforceFence()
    {
        var (falls, kills) = (_fence.Falls(), _fence.Kills());
        if (!falls && !kills) return;
        if (falls) Living.ForEach(container => container.MarkFenced());
        var signalled = Living.FindAll(container => container.Record.Fenced)
            .ConvertAll(container => (container.Record.Id, Errno: Kernel.Signal(container.Record.Pid, kills ? LastResort : container.StopSignal)));
        // Said afterwards: a word on a disk that hangs would let the others live on.
        foreach (var (id, errno) in signalled) Trouble(errno != Errno.None ? $"fenced: kill {id}: errno {(int)errno}" : kills ? $"fenced: {id} was killed" : $"fenced: {id} got its stop signal");
    }
}
