using Orchestrator.Contracts.Native;

namespace Orchestrator.NodeAgent.Machine;

/// <summary>Processes whose shim died: their cgroup still tells whose they are.</summary>
static class LeftoverProcesses
{
    const int SigKill = 9;

    // A killed process may be in a disk write; ten seconds is long even then.
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    public static async Task KillAsync(string cgroupRoot, CancellationToken cancel)
    {
        var started = TimeProvider.System.GetTimestamp();
        while (true)
        {
            List<int> left = [.. PodCgroups.Processes(cgroupRoot)];
            if (left.Count == 0)
                return;
            if (TimeProvider.System.GetElapsedTime(started) > Timeout)
                throw new IOException($"processes in cgroup {cgroupRoot} do not exit: {string.Join(", ", left)}");
            foreach (var pid in left)
                _ = Libc.Kill(pid, SigKill); // Gone already is as good.
            await Task.Delay(PollInterval, cancel);
        }
    }
}
