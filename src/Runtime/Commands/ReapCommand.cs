using Orchestrator.Runtime.Syscalls;

namespace Orchestrator.Runtime.Commands;

/// <summary>
/// `reap`: process 1 of a PID namespace that a pod's containers share. It collects orphans until it is killed.
/// </summary>
static class ReapCommand
{
    const ulong ChildEnded = 1UL << 16; // SIGCHLD
    const int AnyChild = -1;

    public static int Run()
    {
        using var signals = Kernel.SignalFd(ChildEnded);
        PollFd[] polled = [new PollFd(signals.Number, PollFd.In)];
        while (true)
        {
            while (Kernel.Wait(AnyChild, block: false, out _) > 0) { }

            Kernel.Poll(polled, -1);
            while (Kernel.NextSignal(signals) != 0) { }
        }
    }
}
